package s3

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// maxPrefixBytes is what S3's limit for a key leaves for the prefix and its slash.
const maxPrefixBytes = 1024 - remote.MaxKeyBytes

// Wider than Amazon's rules, since old buckets and other servers allow more.
var (
	bucketName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{2,254}$`) })
	regionName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9-]{0,62}$`) })
	kmsKeyName = regexp.MustCompile(`^[!-~]+$`)
	className  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Z][A-Z0-9_-]{0,62}$`) })
)

// location is a parsed URL.
type location struct {
	bucket       string
	prefix       string // empty, or ending with a slash
	region       string
	endpoint     string
	pathStyle    bool
	instanceRole bool

	encryption   types.ServerSideEncryption
	kmsKeyID     *string
	storageClass types.StorageClass
}

// parseURL quotes nothing in its errors, because a mistaken URL may contain a credential.
func parseURL(text string) (location, error) {
	u, err := url.Parse(text)
	switch {
	case strings.Contains(text, "@"):
		return location{}, errors.New("it must not contain credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	case err != nil || u.Scheme != "s3" || u.Fragment != "":
		return location{}, errors.New("expected s3://BUCKET/PREFIX?region=REGION")
	case !bucketName().MatchString(u.Host):
		return location{}, errors.New("a bucket's name must follow s3://; a server's address goes into ?endpoint=https://HOST:PORT")
	case strings.HasSuffix(u.Host, "--x-s3"):
		return location{}, errors.New("a directory bucket (S3 Express) does not sort its listings: use a general purpose bucket")
	}
	l := location{bucket: u.Host}
	if prefix := strings.Trim(u.Path, "/"); prefix != "" {
		if l.prefix = prefix + "/"; len(l.prefix) > maxPrefixBytes || remote.CheckKey(prefix) != nil {
			return location{}, fmt.Errorf("the prefix must be a plain path of less than %d bytes", maxPrefixBytes)
		}
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return location{}, errors.New("its parameters must have the form ?NAME=VALUE&NAME=VALUE")
	}
	l.pathStyle, l.instanceRole = query.Has("endpoint"), !query.Has("endpoint")
	for name, values := range query {
		if err := l.set(name, values[0]); err != nil {
			return location{}, err
		}
		if len(values) > 1 {
			return location{}, fmt.Errorf("%s is given more than once", name)
		}
	}
	if l.kmsKeyID != nil {
		if l.encryption = cmp.Or(l.encryption, types.ServerSideEncryptionAwsKms); l.encryption == types.ServerSideEncryptionAes256 {
			return location{}, errors.New("kms_key_id needs encryption=aws:kms or encryption=aws:kms:dsse")
		}
	}
	return l, nil
}

func (l *location) set(name, value string) (err error) {
	switch name {
	case "region":
		if !regionName().MatchString(value) {
			return errors.New("region must be a name such as eu-west-1")
		}
		l.region = value
	case "endpoint":
		u, err := url.Parse(value)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.ContainsAny(value, "@?#") {
			return errors.New("endpoint must be https://HOST[:PORT] or http://HOST[:PORT]")
		}
		l.endpoint = value
	case "path_style":
		if l.pathStyle, err = strconv.ParseBool(value); err != nil {
			return errors.New("path_style must be true or false")
		}
	case "instance_role":
		if l.instanceRole, err = strconv.ParseBool(value); err != nil {
			return errors.New("instance_role must be true or false")
		}
	case "encryption":
		if value != "AES256" && value != "aws:kms" && value != "aws:kms:dsse" {
			return errors.New("encryption must be AES256, aws:kms or aws:kms:dsse")
		}
		l.encryption = types.ServerSideEncryption(value)
	case "kms_key_id":
		if !kmsKeyName.MatchString(value) {
			return errors.New("kms_key_id must be the id, alias or ARN of a key")
		}
		l.kmsKeyID = &value
	case "storage_class":
		if !className().MatchString(value) {
			return errors.New("storage_class must be a name in capitals, such as STANDARD_IA")
		}
		if value == "GLACIER" || value == "DEEP_ARCHIVE" {
			return errors.New("storage_class must allow reads without a restore, as GLACIER_IR does")
		}
		l.storageClass = types.StorageClass(value)
	default:
		return errors.New("it has a parameter other than region, endpoint, path_style, instance_role, encryption, kms_key_id and storage_class")
	}
	return nil
}
