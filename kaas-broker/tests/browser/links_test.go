//go:build unix

package browser

import (
	"fmt"
	"regexp"
)

// oddNames are names of groups, in ascending order.
var oddNames = []string{"", "../a&topic=b#c?%2F+ü🧀", markup}

// expectLinks needs the page of a largeCluster, with the focus on the link to topic-1230.
func expectLinks(b *tab, url string) {
	b.t.Helper()
	expectView := func(title string) {
		b.t.Helper()
		b.await(element("#details")+`.open ? `+element("#details-name")+`.textContent : "none"`, "^"+regexp.QuoteMeta(title)+"$")
	}
	b.press("Enter", 13)
	expectView("Topic topic-1230")
	b.await("location.href", "^"+regexp.QuoteMeta(url)+"#topic=topic-1230$")
	b.press("Escape", 27)
	b.await("location.href", "^"+regexp.QuoteMeta(url)+"$")
	b.await("document.activeElement.innerText", `^topic-1230$`)
	b.await("history.back()", "undefined")
	expectView("Topic topic-1230")
	b.await("history.forward()", "undefined")
	expectView("none")

	for i, title := range []string{`""`, oddNames[1], oddNames[2]} {
		b.click(fmt.Sprintf("#groups tr:nth-child(%d) .link", i+1))
		expectView("Group " + title)
		if i == 1 {
			b.await("window.beforeReload = true", "true")
			b.call("Page.reload", object{})
			b.await("window.beforeReload", "^undefined$")
			expectView("Group " + title)
		}
		b.see("#details-members tbody", `does not list them`)
		b.click("#details form button")
		expectView("none")
	}

	for link, message := range map[string]string{"#topic=gone": `^There is no topic`, "#group=%": `^No broker reports a group`} {
		b.open(url + link)
		b.see("#details-summary", message)
		b.await(element("#details-tables")+".offsetHeight", `^0$`)
	}
}
