// Package s3 keeps the tiered storage of kaas in Amazon S3, or in a server with its API.
package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/logging"
	"github.com/aws/smithy-go/middleware"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

const (
	// The SDK shares one request for credentials among all calls, and ignores their deadlines.
	credentialsTimeout = 10 * time.Second
	idleConnections    = 128
	// Short, because a PUT fails on a connection that the server is just closing.
	idleTimeout = 15 * time.Second
)

// Open returns the store at a URL of the form s3://BUCKET/PREFIX?region=REGION. It makes no request,
// and the store needs no closing. The parameters are:
//
//   - region: by default AWS_REGION or the profile's region, or else us-east-1 with an endpoint.
//   - endpoint: the URL of a VPC endpoint, or of a server other than Amazon's.
//   - path_style: whether the bucket goes into the path instead of the host name. The default is
//     true with an endpoint.
//   - instance_role: whether credentials may come from EC2 instance metadata. The default is false
//     with an endpoint.
//   - encryption: AES256, aws:kms or aws:kms:dsse. A Put fails unless the server confirms it.
//   - kms_key_id: the id, alias or ARN of a KMS key. It makes aws:kms the default encryption.
//   - storage_class: for example STANDARD_IA. Classes that need a restore are refused.
//
// Credentials come from the AWS SDK's default chain, never from the URL.
func Open(ctx context.Context, url string) (remote.Store, error) {
	l, err := parseURL(url)
	if err != nil {
		return nil, fmt.Errorf("invalid S3 URL: %w", err)
	}
	c, err := loadConfig(ctx, l)
	if err != nil {
		return nil, fmt.Errorf("load the AWS configuration: %w", err)
	}
	if c.Region == "" && l.endpoint == "" {
		return nil, fmt.Errorf("the region of bucket %s is not set: add ?region=REGION to the URL, or set AWS_REGION", l.bucket)
	}
	l.region = cmp.Or(c.Region, "us-east-1")
	// The SDK has added AWS_CA_BUNDLE to this client.
	client, ok := c.HTTPClient.(*awshttp.BuildableClient)
	if !ok {
		return nil, errors.New("the AWS SDK has replaced the HTTP client")
	}
	return &store{location: l, credentials: c.Credentials, client: sdk.NewFromConfig(c, func(o *sdk.Options) {
		if l.endpoint != "" {
			o.BaseEndpoint = &l.endpoint
		}
		o.Region, o.UsePathStyle = l.region, l.pathStyle
		o.HTTPClient = client.WithTimeout(0).WithTransportOptions(tuneTransport)
		o.Credentials = markedCredentials{c.Credentials, l.instanceRole}
		o.Retryer, o.RetryMaxAttempts = aws.NopRetryer{}, 0
		// Other servers refuse or ignore the SDK's own checksums. Content-MD5 is signed instead.
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
		o.APIOptions = append(o.APIOptions, v4.SwapComputePayloadSHA256ForUnsignedPayloadMiddleware, omitAcceptEncoding)
	})}, nil
}

func loadConfig(ctx context.Context, l location) (aws.Config, error) {
	metadata := imds.ClientDefaultEnableState
	if !l.instanceRole {
		metadata = imds.ClientDisabled
	}
	client := awshttp.NewBuildableClient().WithTimeout(credentialsTimeout)
	return config.LoadDefaultConfig(ctx,
		config.WithRegion(l.region),
		config.WithEC2IMDSClientEnableState(metadata),
		config.WithDefaultsMode(aws.DefaultsModeLegacy), // "auto" would query instance metadata now
		config.WithHTTPClient(client),
		config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = client }),
		config.WithCredentialsCacheOptions(func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute }),
		config.WithLogger(logging.Nop{}),
	)
}

func tuneTransport(t *http.Transport) {
	t.MaxIdleConns, t.MaxIdleConnsPerHost, t.IdleConnTimeout = idleConnections, idleConnections, idleTimeout
	t.DisableCompression = true
	// Servers limit the rate of a connection, and HTTP/2 would put parallel requests on one.
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP1(true)
	t.TLSClientConfig.NextProtos = nil
}

// omitAcceptEncoding keeps that header out of the signature, because Google's front end changes it.
func omitAcceptEncoding(stack *middleware.Stack) error {
	_, _ = stack.Finalize.Remove("DisableAcceptEncodingGzip") // fails only if it is absent
	return nil
}
