package s3_test

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	s3 "github.com/kaas-rs/kaas/kaas-s3"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// secret must appear in no error.
const secret = "hunter2"

// isolate hides the machine's AWS configuration, and keeps every request on loopback.
func isolate(t *testing.T, id, key string) {
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	stray := serve(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("unexpected request for %s", r.URL) })
	for name, value := range map[string]string{
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_EC2_METADATA_SERVICE_ENDPOINT": stray, "AWS_ENDPOINT_URL": stray,
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
		"AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": key,
	} {
		t.Setenv(name, value)
	}
}

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func open(t *testing.T, url string) remote.Store {
	t.Helper()
	store, err := s3.Open(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// scripted returns a store on a server with responses that the real test servers never give.
func scripted(t *testing.T, handler http.HandlerFunc) remote.Store {
	isolate(t, "id", secret)
	t.Setenv("AWS_MAX_ATTEMPTS", "5")
	return open(t, "s3://bucket/p?endpoint="+serve(t, handler))
}

func list(t *testing.T, store remote.Store) error {
	_, err := store.List(t.Context(), "", "", 9)
	return err
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret) {
		t.Errorf("got %v, want an error with %q and without the secret", err, want)
	}
}

func writeFile(t *testing.T, content string) string {
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func page(next string, keys ...string) string {
	text := fmt.Sprintf("<ListBucketResult><IsTruncated>%t</IsTruncated><NextContinuationToken>%s</NextContinuationToken>", next != "", next)
	for _, key := range keys {
		text += "<Contents><Key>" + key + "</Key></Contents>"
	}
	return text + "</ListBucketResult>"
}

func TestInvalidURLs(t *testing.T) {
	isolate(t, "id", secret)
	for url, want := range map[string]string{
		"gs://bucket":                                "expected s3://",
		"s3://id:" + secret + "/x@bucket":            "must not contain credentials",
		"s3://bucket?secret_key=" + secret:           "parameter other than",
		"s3://127.0.0.1:9000/bucket":                 "goes into ?endpoint",
		"s3://fast--use1-az4--x-s3":                  "S3 Express",
		"s3://bucket/a/../b":                         "plain path",
		"s3://bucket/" + strings.Repeat("a/", 129):   "less than 256 bytes",
		"s3://bucket":                                "region of bucket bucket is not set",
		"s3://bucket?region=a/b":                     "region must be",
		"s3://bucket?region=a&region=b":              "more than once",
		"s3://bucket?endpoint=127.0.0.1:9000":        "endpoint must be",
		"s3://bucket?instance_role=":                 "true or false",
		"s3://bucket?encryption=" + secret:           "encryption must be",
		"s3://bucket?encryption=AES256&kms_key_id=a": "kms_key_id needs",
		"s3://bucket?kms_key_id=":                    "kms_key_id must be",
		"s3://bucket?kms_key_id=a%0Ab":               "kms_key_id must be",
		"s3://bucket?storage_class=glacier":          "in capitals",
		"s3://bucket?storage_class=GLACIER":          "without a restore",
		"s3://bucket?path_style=maybe":               "true or false",
	} {
		_, err := s3.Open(t.Context(), url)
		expectError(t, err, want)
	}
}

func TestErrorResponses(t *testing.T) {
	for _, c := range []struct {
		status     int
		code, want string
	}{
		{503, "SlowDown", remote.ErrThrottled.Error()},
		{429, "TooManyRequests", remote.ErrThrottled.Error()},
		{500, "InternalError", "InternalError"},
		{301, "PermanentRedirect", "not in region us-east-1: set region=eu-west-1"},
		{400, "AuthorizationHeaderMalformed", "set region=eu-west-1"},
		{400, "ExpiredToken", "session token"},
		{403, "AccessDenied", "s3:GetObject on bucket bucket"},
		{403, "InvalidObjectState", "archived"},
		{403, "RequestTimeTooSkewed", "clock"},
		{404, "NoSuchBucket", "bucket bucket does not exist"},
		{404, "", "HTTP 404"},
	} {
		t.Run(fmt.Sprint(c.status, c.code), func(t *testing.T) {
			var requests atomic.Int32
			store := scripted(t, func(w http.ResponseWriter, _ *http.Request) {
				requests.Add(1)
				w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
				w.WriteHeader(c.status)
				fmt.Fprintf(w, "<Error><Code>%s</Code><Token-0>%s</Token-0></Error>", c.code, secret)
			})
			err := remote.ReadAt(t.Context(), store, "a", make([]byte, 1), 0)
			expectError(t, err, c.want)
			if errors.Is(err, remote.ErrNotFound) || requests.Load() != 1 {
				t.Errorf("%v after %d requests", err, requests.Load())
			}
		})
	}
}

func TestShortPagesDoNotEndListing(t *testing.T) {
	pages := map[string]string{"": page("1", "p/", "p/a"), "1": page("2"), "2": page("", "p/b")}
	store := scripted(t, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, pages[r.FormValue("continuation-token")])
	})
	if got, err := store.List(t.Context(), "", "", 9); err != nil || !slices.Equal(got, []remote.Object{{Key: "a"}, {Key: "b"}}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestInvalidListings(t *testing.T) {
	for response, want := range map[string]string{
		page("", "p/b", "p/a"): "not sorted",
		page("", "q/a"):        "leaves its prefix",
		page("again"):          "no new continuation token",
		"<html></html>":        "not from an S3 API",
		"":                     "not from an S3 API",
	} {
		store := scripted(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, response) })
		expectError(t, list(t, store), want)
	}
}

func TestWebServerIsNoStore(t *testing.T) {
	store := scripted(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "welcome") })
	expectError(t, store.Put(t.Context(), "a", remote.Bytes(nil)), "not from an S3 API")
	expectError(t, remote.ReadAt(t.Context(), store, "a", make([]byte, 2), 1), "ranged reads")
}

func TestPutOverTLS(t *testing.T) {
	isolate(t, "id", secret)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		signed := r.Header.Get("Authorization")
		if r.ProtoMajor != 1 || r.ContentLength < 0 || r.Header.Get("X-Amz-Content-Sha256") != "UNSIGNED-PAYLOAD" ||
			!strings.Contains(signed, "content-md5") || strings.Contains(signed, "-encoding") || strings.Contains(signed, "checksum") {
			t.Errorf("%s with length %d and headers %v", r.Proto, r.ContentLength, r.Header)
		}
		w.Header().Set("ETag", `"1"`)
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	url := "s3://bucket?endpoint=" + server.URL
	expectError(t, list(t, open(t, url)), "certificate")
	t.Setenv("AWS_CA_BUNDLE", writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))))
	for _, content := range []string{"", "records"} {
		if err := open(t, url).Put(t.Context(), "a", remote.Bytes([]byte(content))); err != nil {
			t.Error(err)
		}
	}
}

func TestMissingCredentials(t *testing.T) {
	isolate(t, "", "")
	url := "s3://bucket?endpoint=" + os.Getenv("AWS_ENDPOINT_URL")
	expectError(t, list(t, open(t, url)), "no credentials: set AWS_ACCESS_KEY_ID")
	t.Setenv("AWS_CONFIG_FILE", writeFile(t, "[default]\ncredential_process = echo "+secret+"\n"))
	expectError(t, list(t, open(t, url)), "credential_process")
}

func TestPodIdentityTokenIsRenewed(t *testing.T) {
	isolate(t, "", "")
	var issued atomic.Int32
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", serve(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"AccessKeyId":"id","SecretAccessKey":"key","Token":"%d","Expiration":"2999-01-01T00:00:00Z"}`, issued.Add(1))
	}))
	store := open(t, "s3://bucket?endpoint="+serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Security-Token") != "2" {
			http.Error(w, "<Error><Code>ExpiredToken</Code></Error>", http.StatusBadRequest)
			return
		}
		io.WriteString(w, page(""))
	}))
	expectError(t, list(t, store), "expired")
	if err := list(t, store); err != nil {
		t.Error(err)
	}
}

func TestInstanceRole(t *testing.T) {
	isolate(t, "", "")
	var asked atomic.Bool
	// Instance metadata is enabled only after its address has become that of this mock.
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", serve(t, func(w http.ResponseWriter, r *http.Request) {
		asked.Store(true)
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "60")
		if !strings.HasSuffix(r.URL.Path, "/role") {
			io.WriteString(w, "role") // as the session token, and as the list of roles
			return
		}
		io.WriteString(w, `{"Code":"Success","AccessKeyId":"instance","SecretAccessKey":"key","Expiration":"2999-01-01T00:00:00Z"}`)
	}))
	t.Setenv("AWS_EC2_METADATA_DISABLED", "")
	endpoint := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Header.Get("Authorization"), "Credential=instance/") {
			io.WriteString(w, page(""))
		}
	})
	url := "s3://bucket?endpoint=" + endpoint
	for _, off := range []string{"", "&instance_role=false"} {
		expectError(t, list(t, open(t, url+off)), "instance_role=true")
	}
	if asked.Load() {
		t.Error("instance metadata was queried")
	}
	if err := list(t, open(t, url+"&instance_role=true")); err != nil {
		t.Error(err)
	}
}

func TestBucketPolicyDemandsHeaders(t *testing.T) {
	const header, arn = "X-Amz-Server-Side-Encryption", "arn:aws:kms:eu-west-1:111122223333:key/a-b"
	isolate(t, "id", secret)
	for parameters, demanded := range map[string][3]string{
		"&encryption=AES256":                          {"AES256"},
		"&kms_key_id=" + arn:                          {"aws:kms", arn},
		"&encryption=aws:kms:dsse&kms_key_id=alias/a": {"aws:kms:dsse", "alias/a"},
		"&storage_class=STANDARD_IA":                  {2: "STANDARD_IA"},
	} {
		url := "s3://bucket?endpoint=" + serve(t, func(w http.ResponseWriter, r *http.Request) {
			if [3]string{r.Header.Get(header), r.Header.Get(header + "-Aws-Kms-Key-Id"), r.Header.Get("X-Amz-Storage-Class")} != demanded {
				http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
				return
			}
			w.Header().Set(header, demanded[0])
			w.Header().Set("ETag", `"1"`)
		})
		expectError(t, open(t, url).Put(t.Context(), "a", remote.Bytes(nil)), "set encryption, kms_key_id or storage_class")
		if err := open(t, url+parameters).Put(t.Context(), "a", remote.Bytes(nil)); err != nil {
			t.Errorf("%s: %v", parameters, err)
		}
	}
	ignoring := serve(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("ETag", `"1"`) })
	expectError(t, open(t, "s3://bucket?encryption=AES256&endpoint="+ignoring).Put(t.Context(), "a", remote.Bytes(nil)), "did not confirm")
}

// The server's limit is a lower bound on time, so a slow machine cannot fail the test.
func TestOneWriteASecondForAKey(t *testing.T) {
	var last atomic.Pointer[time.Time]
	store := scripted(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("ETag", `"1"`)
		if previous := last.Swap(new(time.Now())); previous != nil && time.Since(*previous) < time.Second {
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	if err := errors.Join(store.Put(t.Context(), "a", remote.Bytes(nil)), store.Delete(t.Context(), "a")); err != nil {
		t.Error(err)
	}
}
