package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

var errNotS3 = errors.New("the response is not from an S3 API: check endpoint and path_style")

// wrap replaces an error of the SDK by one that says what to change. action is the name of the
// permission that the request needs.
func (s *store) wrap(ctx context.Context, action, key string, err error) error {
	var (
		credentials credentialsError
		api         smithy.APIError
		response    *smithyhttp.ResponseError
		transport   *url.Error
	)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case errors.As(err, &credentials):
		err = credentials
	case errors.As(err, &api) && errors.As(err, &response):
		detail := fmt.Sprintf("HTTP %d %.64q", response.HTTPStatusCode(), api.ErrorCode())
		if id := response.Response.Header.Get("X-Amz-Request-Id"); id != "" {
			detail += fmt.Sprintf(", request %.64q", id)
		}
		err = fmt.Errorf("%w (%s)", s.explain(action, api, response.Response.Response), detail)
	case errors.As(err, &transport):
		err = fmt.Errorf("no response from the endpoint: %w", transport.Err)
	}
	return fmt.Errorf("%s s3://%s/%s%s: %w", action, s.bucket, s.prefix, key, err)
}

// explain leaves out the server's message for errors of authentication, where it may quote a
// credential.
func (s *store) explain(action string, api smithy.APIError, response *http.Response) error {
	switch api.ErrorCode() {
	case "NoSuchKey": // not any 404, which may come from a proxy
		return remote.ErrNotFound
	case "BadDigest", "InvalidDigest":
		return remote.ErrChecksum
	case "SlowDown":
		return remote.ErrThrottled
	case "NoSuchBucket", "InvalidBucketName":
		return fmt.Errorf("bucket %s does not exist: create it, or correct the URL", s.bucket)
	case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "InvalidRegion":
		if region := response.Header.Get("X-Amz-Bucket-Region"); regionName().MatchString(region) && region != s.region {
			return fmt.Errorf("bucket %s is not in region %s: set region=%s", s.bucket, s.region, region)
		}
		return fmt.Errorf("the server refuses region %s for bucket %s, or the access key id is malformed", s.region, s.bucket)
	case "InvalidAccessKeyId":
		return errors.New("the server does not know the access key id: check AWS_ACCESS_KEY_ID")
	case "SignatureDoesNotMatch":
		return errors.New("the secret key is wrong, or a proxy changes requests: check AWS_SECRET_ACCESS_KEY")
	case "ExpiredToken", "InvalidToken", "TokenRefreshRequired":
		if cache, ok := s.credentials.(*aws.CredentialsCache); ok {
			cache.Invalidate()
		}
		return errors.New("the session token has expired or is invalid: check AWS_SESSION_TOKEN")
	case "RequestTimeTooSkewed":
		return errors.New("this machine's clock differs too much from the server's")
	case "InvalidStorageClass":
		return errors.New("the server does not have this storage class: check storage_class")
	case "InvalidObjectState":
		return errors.New("the object is archived: restore it, and remove the rule that archives objects")
	}
	switch response.StatusCode {
	case http.StatusUnauthorized, http.StatusForbidden:
		var policy string
		if action == "PutObject" { // the response does not say which condition of a policy has failed
			policy = "if a bucket policy demands a header, set encryption, kms_key_id or storage_class in the URL to match it; otherwise "
		}
		return fmt.Errorf("access denied: %sthe credentials need s3:%s on bucket %s, and access to its KMS key if it has one", policy, action, s.bucket)
	case http.StatusRequestedRangeNotSatisfiable:
		return remote.ErrRange
	case http.StatusTooManyRequests:
		return remote.ErrThrottled
	}
	return fmt.Errorf("the request failed: %.200q", api.ErrorMessage())
}

// markedCredentials tells the errors of a credentials provider, such as STS, from those of S3.
type markedCredentials struct {
	provider     aws.CredentialsProvider
	instanceRole bool
}

func (m markedCredentials) Retrieve(ctx context.Context) (aws.Credentials, error) {
	credentials, err := m.provider.Retrieve(ctx)
	if errors.As(err, new(*processcreds.ProviderError)) {
		// The SDK's error may quote the process's output.
		err = errors.New("the profile's credential_process failed, or its output is invalid")
	}
	if err != nil && !m.instanceRole {
		err = fmt.Errorf("the role of an EC2 instance needs instance_role=true in the URL; %w", err)
	}
	if err != nil {
		return aws.Credentials{}, credentialsError{err}
	}
	return credentials, nil
}

type credentialsError struct{ cause error }

func (e credentialsError) Error() string {
	return fmt.Sprintf("no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or attach an IAM role (%v)", e.cause)
}
