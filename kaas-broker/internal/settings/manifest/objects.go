package manifest

import "go.yaml.in/yaml/v3"

// Objects are what manifests declare.
type Objects struct {
	Topics   []Topic
	Users    []User
	Settings []Settings
	// Skipped says which parts of the input are in no list, although a user may expect an effect.
	Skipped []string

	listed bool // the input has a list without items, which declares an empty cluster
}

func (o *Objects) add(more Objects) {
	o.Topics, o.Users = append(o.Topics, more.Topics...), append(o.Users, more.Users...)
	o.Settings = append(o.Settings, more.Settings...)
	o.Skipped = append(o.Skipped, more.Skipped...)
	o.listed = o.listed || more.listed
}

// Kinds of lists that `kubectl get -o yaml` prints.
const (
	kindList      = "List"
	kindTopicList = KindTopic + "List"
	kindUserList  = KindUser + "List"
)

// document reads an object or a list of them.
func (r *reader) document(node *yaml.Node) (objects Objects) {
	if node.ShortTag() == "!!null" {
		return objects
	}
	if node.Kind != yaml.MappingNode {
		r.reportf(node, "", "want a manifest and not %s; it begins with apiVersion: %s", kindOf(node), APIVersion)
		return objects
	}
	if kind := scalar(node, "kind"); kind != kindList && kind != kindTopicList && kind != kindUserList {
		return r.object(node)
	}
	items := r.fields("", node, []string{"apiVersion", "kind", "metadata", "items"})["items"]
	if items == nil || items.Kind != yaml.SequenceNode {
		r.reportf(node, "items", "want the list of manifests; write each as an item of it")
		return objects
	}
	objects.listed = len(items.Content) == 0
	for _, item := range r.items("items", items) {
		objects.add(r.object(item))
	}
	return objects
}

// object reads a manifest of a topic, a user or settings.
func (r *reader) object(node *yaml.Node) (objects Objects) {
	version, kind := scalar(node, "apiVersion"), scalar(node, "kind")
	switch {
	case kind == "":
		r.reportf(node, "kind", "it is missing; write kind: %s or kind: %s", KindTopic, KindUser)
		return objects
	case kind == kindSettings && version == settingsVersion:
		return Objects{Settings: []Settings{r.settings(node)}}
	case kind == kindSettings:
		r.reportf(node, "apiVersion", "%s; write apiVersion: %s", found(version, kind), settingsVersion)
		return objects
	case kind != KindTopic && kind != KindUser:
		r.reportf(node, "kind", "%q is unknown here; write kind: %s or kind: %s, or leave the document out", kind, KindTopic, KindUser)
		return objects
	case version != APIVersion && version != strimziV1 && version != strimziV1beta2:
		r.reportf(node, "apiVersion", "%s; write apiVersion: %s", found(version, kind), APIVersion)
		return objects
	}
	fields := r.fields("", node, []string{"apiVersion", "kind", "metadata", "spec", "status"})
	if kind == KindUser {
		objects.Users = []User{r.user(node, fields)}
	} else {
		objects.Topics = []Topic{r.topic(node, fields)}
	}
	return objects
}

// skip notes a field that only Kubernetes acts on, if the manifest has it.
func (r *reader) skip(field string, node *yaml.Node) {
	if node != nil {
		r.skipped = append(r.skipped, Problem{Place: r.at(node), Field: field, Message: "it has no effect outside of Kubernetes"}.String())
	}
}

func found(version, kind string) string {
	if version == "" {
		return "it is missing"
	}
	return "\"" + version + "\" is another kind of " + kind
}

// scalar is a field's text, empty where there is none.
func scalar(node *yaml.Node, name string) string {
	if node.Kind != yaml.MappingNode {
		return ""
	}
	for i := 0; i+1 < len(node.Content); i += 2 {
		if value := target(node.Content[i+1]); node.Content[i].Value == name && value.Kind == yaml.ScalarNode {
			return value.Value
		}
	}
	return ""
}
