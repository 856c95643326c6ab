package scram_test

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	client "github.com/xdg-go/scram"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
)

// users are verifiers by mechanism and name.
type users map[string]auth.Verifier

func (u users) Verifier(user, mechanism string) (auth.Verifier, bool) {
	verifier, known := u[mechanism+" "+user]
	return verifier, known
}

func (u users) add(t testing.TB, mechanism, user, password string) {
	t.Helper()
	verifier, err := scram.NewVerifier(mechanism, auth.Secret(password), 0)
	if err != nil {
		t.Fatal(err)
	}
	u[mechanism+" "+user] = verifier
}

func secret() []byte { return []byte("the cluster's secret for salts") }

func start(t testing.TB, mechanism string, known users) auth.Exchange {
	t.Helper()
	made, err := scram.New(mechanism, known, secret)
	if err != nil {
		t.Fatal(err)
	}
	return made.Start(auth.Client{Addr: netip.MustParseAddr("192.0.2.7")})
}

// The client is github.com/xdg-go/scram, which checks the server's signature, too.
func TestAuthentication(t *testing.T) {
	for mechanism, hash := range map[string]client.HashGeneratorFcn{auth.ScramSHA256: client.SHA256, auth.ScramSHA512: client.SHA512} {
		for _, test := range []struct{ user, password, asks, other string }{
			{"ada", "pencil", "pencil", ""},
			{"ada", "pencil", "pencil", "ada"},
			{"a,b=c=2C", "p,=\x7f", "p,=\x7f", ""},
			{"Zoë", "東京", "東京", ""},
			{"ada", "pencil", "Pencil", ""},
			{"ada", "pencil", "pencil", "root"},
		} {
			known := users{}
			known.add(t, mechanism, test.user, test.password)
			asking, err := hash.NewClientUnprepped(test.user, test.asks, test.other)
			if err != nil {
				t.Fatal(err)
			}
			authenticated, err := converse(t, asking.NewConversation(), start(t, mechanism, known))
			switch refused := test.asks != test.password || test.other == "root"; {
			case refused && !errors.Is(err, auth.ErrRefused):
				t.Errorf("%s %+v: %v, %v", mechanism, test, authenticated, err)
			case refused:
			case err != nil:
				t.Errorf("%s %+v: %v", mechanism, test, err)
			case authenticated.Subject.Principal != "User:"+test.user || authenticated.Subject.Addr.String() != "192.0.2.7" || !authenticated.Expires.IsZero():
				t.Errorf("%s %+v: %+v", mechanism, test, authenticated)
			}
		}
	}
}

func TestNilArguments(t *testing.T) {
	known := users{}
	known.add(t, auth.ScramSHA512, "ada", "password")
	for name, c := range map[string]struct {
		verifiers auth.Verifiers
		user      string
		want      error
	}{
		"known user":   {known, "ada", nil},
		"unknown user": {known, "bob", auth.ErrRefused},
		"no verifiers": {nil, "ada", auth.ErrRefused},
	} {
		mechanism, err := scram.New(auth.ScramSHA512, c.verifiers, nil)
		if err != nil {
			t.Fatal(err)
		}
		asking, _ := client.SHA512.NewClientUnprepped(c.user, "password", "")
		if _, err := converse(t, asking.NewConversation(), mechanism.Start(auth.Client{})); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRotationAcceptsTheLastTwoPasswords(t *testing.T) {
	const mechanism, entry = auth.ScramSHA512, auth.ScramSHA512 + " ada"
	known := users{}
	known.add(t, mechanism, "ada", "first")
	for _, password := range []auth.Secret{"second", "third"} {
		rotated, err := scram.Rotate(mechanism, known[entry], password)
		if err = errors.Join(err, scram.Check(mechanism, rotated)); err != nil {
			t.Fatal(err)
		}
		known[entry] = rotated
	}
	for password, want := range map[string]bool{"first": false, "second": true, "third": true, "": false} {
		asking, _ := client.SHA512.NewClientUnprepped("ada", password, "")
		if _, err := converse(t, asking.NewConversation(), start(t, mechanism, known)); (err == nil) != want {
			t.Errorf("login with %q: %v", password, err)
		}
		if got := scram.Matches(mechanism, known[entry], auth.Secret(password)); got != want {
			t.Errorf("%q matches: %t", password, got)
		}
	}
	if err := scram.Check(auth.ScramSHA256, known[entry]); !errors.Is(err, scram.ErrUnacceptable) {
		t.Errorf("keys of the other mechanism: %v", err)
	}
}

func converse(t *testing.T, asking *client.ClientConversation, serving auth.Exchange) (*auth.Login, error) {
	challenge := ""
	for {
		message, err := asking.Step(challenge)
		if err != nil {
			return nil, err
		}
		answer, authenticated, err := serving.Step(t.Context(), []byte(message))
		if err != nil {
			return nil, err
		}
		challenge = string(answer)
		if authenticated != nil {
			_, err := asking.Step(challenge)
			return authenticated, err
		}
	}
}

// The example of RFC 7677, section 3.
func TestVerifierOfTheRFC(t *testing.T) {
	const signed = "n=user,r=rOprNGfwEbeRWgbNEkqO," +
		"r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096," +
		"c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
	salt, salted := salt(t, "pencil", "W22ZaJ0SNY7soEsUEjb6gQ==")
	verifier, err := scram.FromSalted(auth.ScramSHA256, salt, salted, 4096)
	if err != nil {
		t.Fatal(err)
	}
	if signature := encode(mac(verifier.ServerKey, signed)); signature != "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=" {
		t.Errorf("the server signs %s", signature)
	}
	if proof := encode(prove(salted, signed)); proof != "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=" {
		t.Errorf("the test's client proves %s", proof)
	}
	if !scram.Matches(auth.ScramSHA256, verifier, "pencil") || scram.Matches(auth.ScramSHA256, verifier, "pencils") {
		t.Error("the password does not decide")
	}
}

func TestLastMessage(t *testing.T) {
	known := users{}
	known.add(t, auth.ScramSHA256, "ada", "pencil")
	for name, test := range map[string]struct {
		header, before, after string // the nonce
		accepted              bool
	}{
		"as in the RFC":                    {"n,,", "", "", true},
		"librdkafka before 2.6.1":          {"n,,", "mine", "", true},
		"a nonce that does not end so":     {"n,,", "", "x", false},
		"another header than in the first": {"y,,", "", "", false},
	} {
		serving := start(t, auth.ScramSHA256, known)
		const bare = "n=ada,r=mine"
		first, _, err := serving.Step(t.Context(), []byte("n,,"+bare))
		if err != nil {
			t.Fatal(err)
		}
		parts := strings.Split(string(first), ",")
		unproven := "c=" + encode([]byte(test.header)) + ",r=" + test.before + parts[0][2:] + test.after
		_, salted := salt(t, "pencil", parts[1][2:])
		proof := prove(salted, bare+","+string(first)+","+unproven)
		_, authenticated, err := serving.Step(t.Context(), []byte(unproven+",p="+encode(proof)))
		if (authenticated != nil) != test.accepted || errors.Is(err, auth.ErrRefused) == test.accepted {
			t.Errorf("%s: %v, %v", name, authenticated, err)
		}
	}
}

// Who does not know the password sees the same for ada, who exists, and bob, who does not.
func TestUnknownUsersLookKnown(t *testing.T) {
	known := users{}
	known.add(t, auth.ScramSHA512, "ada", "pencil")
	form := regexp.MustCompile(`^r=mine[A-Z2-7]{26},s=[0-9A-Za-z+/]{32,36}=*,i=4096$`)
	salts := map[string]string{}
	errorTexts := map[string]bool{}
	for _, user := range []string{"ada", "bob", "eve", "ada", "bob"} {
		serving := start(t, auth.ScramSHA512, known)
		first, _, err := serving.Step(t.Context(), []byte("n,,n="+user+",r=mine"))
		if err != nil || !form.Match(first) {
			t.Fatalf("%s: %q, %v", user, first, err)
		}
		parts := strings.Split(string(first), ",")
		raw, err := base64.StdEncoding.DecodeString(parts[1][2:])
		if err != nil || strings.Trim(string(raw), "0123456789abcdefghijklmnopqrstuvwxyz") != "" {
			t.Errorf("%s: salt %q is not as Kafka's tools make them", user, raw)
		}
		if before, asked := salts[user]; asked && before != parts[1] {
			t.Errorf("the salt of %s has changed", user)
		}
		salts[user] = parts[1]
		final := "c=biws," + parts[0] + ",p=" + encode(make([]byte, 64))
		answer, authenticated, err := serving.Step(t.Context(), []byte(final))
		if answer != nil || authenticated != nil || !errors.Is(err, auth.ErrRefused) {
			t.Fatalf("%s: %q, %v, %v", user, answer, authenticated, err)
		}
		errorTexts[err.Error()] = true
	}
	if len(errorTexts) != 1 {
		t.Error("the errors differ:", errorTexts)
	}
	if salts["bob"] == salts["eve"] {
		t.Error("bob and eve have the same salt")
	}
}

func TestRefusals(t *testing.T) {
	known := users{}
	known.add(t, auth.ScramSHA256, "ada", "pencil")
	proof := encode(make([]byte, 32))
	for name, messages := range map[string][]string{
		"nothing":                   {""},
		"no header":                 {"n=ada,r=mine"},
		"channel binding":           {"p=tls-unique,,n=ada,r=mine"},
		"an unknown demand":         {"n,,m=x,n=ada,r=mine"},
		"no name":                   {"n,,n=,r=mine"},
		"an escape that is none":    {"n,,n=a=2Da,r=mine"},
		"no nonce":                  {"n,,n=ada,r="},
		"a nonce with a space":      {"n,,n=ada,r=mi ne"},
		"another authorization id":  {"n,a=root,n=ada,r=mine"},
		"too much":                  {"n,,n=ada,r=" + strings.Repeat("x", 1<<20)},
		"no UTF-8":                  {"n,,n=\xff,r=mine"},
		"no proof":                  {"n,,n=ada,r=mine", "c=biws,r=mine"},
		"an empty proof":            {"n,,n=ada,r=mine", "c=biws,r=mine,p="},
		"another header":            {"n,,n=ada,r=mine", "c=eSws,r=mine,p=" + proof},
		"the client's nonce":        {"n,,n=ada,r=mine", "c=biws,r=mine,p=" + proof},
		"a message after the end":   {"n,,n=ada,r=mine", "c=biws,r=mine,p=" + proof, "c=biws,r=mine,p=" + proof},
		"a new start after the end": {"", "n,,n=ada,r=mine"},
	} {
		serving := start(t, auth.ScramSHA256, known)
		for i, message := range messages {
			_, authenticated, err := serving.Step(t.Context(), []byte(message))
			last := i == len(messages)-1
			if authenticated != nil || last && !errors.Is(err, auth.ErrRefused) {
				t.Errorf("%s: %v, %v", name, authenticated, err)
			}
			if err != nil && strings.Contains(err.Error(), "ada") {
				t.Errorf("%s: the error names the user: %v", name, err)
			}
		}
	}
}

func TestVerifiersThatCannotBeMade(t *testing.T) {
	_, unknown := scram.NewVerifier("SCRAM-SHA-1", "pencil", 0)
	_, unknownToo := scram.New("SCRAM-SHA-1", users{}, secret)
	if !errors.Is(unknown, scram.ErrMechanism) || !errors.Is(unknownToo, scram.ErrMechanism) {
		t.Error("SCRAM-SHA-1:", unknown, unknownToo)
	}
	salted := make([]byte, 32)
	for name, try := range map[string]func() (auth.Verifier, error){
		"no password":         func() (auth.Verifier, error) { return scram.NewVerifier(auth.ScramSHA256, "", 0) },
		"too few iterations":  func() (auth.Verifier, error) { return scram.NewVerifier(auth.ScramSHA256, "pencil", 4095) },
		"too many iterations": func() (auth.Verifier, error) { return scram.NewVerifier(auth.ScramSHA256, "pencil", 16385) },
		"salted, too few":     func() (auth.Verifier, error) { return scram.FromSalted(auth.ScramSHA256, salted, salted, 1) },
		"no salt":             func() (auth.Verifier, error) { return scram.FromSalted(auth.ScramSHA256, nil, salted, 4096) },
		"another hash":        func() (auth.Verifier, error) { return scram.FromSalted(auth.ScramSHA512, salted, salted, 4096) },
	} {
		if _, err := try(); !errors.Is(err, scram.ErrUnacceptable) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Without the password authentication fails, whatever a client sends; with the password it
// succeeds, whatever else the messages say that the server accepts.
func FuzzMessages(f *testing.F) {
	known := users{}
	known.add(f, auth.ScramSHA256, "ada", "pencil")
	f.Add([]byte("n,,n=ada,r=mine"), []byte("c=biws,r=mine,p="+encode(make([]byte, 32))))
	f.Add([]byte("y,a=a=2Cb,n=a=2Cb,r=mine,x=1"), []byte("c=eSws,r=mine,x=2,p=AA=="))
	f.Add([]byte("p=tls-exporter,,n=ada,r=mine"), []byte("e=other-error"))
	f.Fuzz(func(t *testing.T, first, final []byte) {
		serving := start(t, auth.ScramSHA256, known)
		answer, authenticated, err := serving.Step(t.Context(), first)
		if authenticated != nil || (err == nil) == (answer == nil) {
			t.Fatalf("%q, %v, %v", answer, authenticated, err)
		}
		if _, authenticated, err := serving.Step(t.Context(), final); authenticated != nil || !errors.Is(err, auth.ErrRefused) {
			t.Fatalf("%v, %v", authenticated, err)
		}
	})
}

func salt(t *testing.T, password, encoded string) (salt, salted []byte) {
	t.Helper()
	salt, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		t.Fatal(err)
	}
	salted, err = pbkdf2.Key(sha256.New, password, salt, 4096, sha256.Size)
	if err != nil {
		t.Fatal(err)
	}
	return salt, salted
}

func prove(salted []byte, signed string) []byte {
	key := mac(salted, "Client Key")
	stored := sha256.Sum256(key)
	proof := mac(stored[:], signed)
	subtle.XORBytes(proof, proof, key)
	return proof
}

func mac(key []byte, message string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(message))
	return mac.Sum(nil)
}

func encode(b []byte) string { return base64.StdEncoding.EncodeToString(b) }
