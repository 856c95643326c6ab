package s3

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// maxObjectBytes is Amazon's limit for one PUT.
const maxObjectBytes = 5 << 30

type store struct {
	location
	client      *sdk.Client
	credentials aws.CredentialsProvider
	writes      writePacer
}

func (s *store) Put(ctx context.Context, key string, body remote.Body) error {
	if err := remote.CheckKey(key); err != nil {
		return err
	}
	if body.Size < 0 || body.Size > maxObjectBytes {
		return s.wrap(ctx, "PutObject", key, fmt.Errorf("the size must be 0 to 5 GiB, not %d bytes", body.Size))
	}
	done, err := s.writes.begin(ctx, key)
	if err != nil {
		return s.wrap(ctx, "PutObject", key, err)
	}
	defer done()
	// net/http may go on reading a body after the response has arrived.
	body, revoke := body.Revocable()
	defer revoke()
	input := &sdk.PutObjectInput{
		Bucket: &s.bucket, Key: new(s.prefix + key),
		ContentLength: &body.Size, ContentMD5: new(base64.StdEncoding.EncodeToString(body.MD5[:])),
		ServerSideEncryption: s.encryption, SSEKMSKeyId: s.kmsKeyID, StorageClass: s.storageClass,
	}
	if body.Size > 0 { // an empty reader would be sent in chunks, which S3 refuses
		input.Body = body.Reader
	}
	output, err := s.client.PutObject(ctx, input)
	switch {
	case err != nil:
	case output.ETag == nil:
		err = errNotS3
	case s.encryption != "" && output.ServerSideEncryption != s.encryption:
		err = fmt.Errorf("the server did not confirm encryption=%s, so the object may be unencrypted: "+
			"enable that encryption on the server, or remove it from the URL", s.encryption)
	}
	return s.wrap(ctx, "PutObject", key, err)
}

func (s *store) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if err := remote.CheckKey(key); err != nil {
		return nil, err
	}
	if offset < 0 || length <= 0 || length > math.MaxInt64-offset {
		return nil, s.wrap(ctx, "GetObject", key, remote.ErrRange)
	}
	output, err := s.client.GetObject(ctx, &sdk.GetObjectInput{
		Bucket: &s.bucket, Key: new(s.prefix + key), Range: new(fmt.Sprintf("bytes=%d-%d", offset, offset+length-1)),
	})
	if err != nil {
		return nil, s.wrap(ctx, "GetObject", key, err)
	}
	if err := checkRange(output, offset, length); err != nil {
		_ = output.Body.Close()
		return nil, s.wrap(ctx, "GetObject", key, err)
	}
	return &exactReader{ReadCloser: output.Body, left: length}, nil
}

// checkRange is needed because HTTP lets a server shorten or ignore a range.
func checkRange(output *sdk.GetObjectOutput, offset, length int64) error {
	first, last := int64(0), aws.ToInt64(output.ContentLength)-1
	if output.ContentRange != nil {
		if _, err := fmt.Sscanf(*output.ContentRange, "bytes %d-%d/", &first, &last); err != nil {
			return errNotS3
		}
	}
	switch {
	case last < offset+length-1:
		return remote.ErrRange
	case first != offset || last != offset+length-1:
		return errors.New("the server, or a proxy, does not support ranged reads")
	}
	return nil
}

// exactReader checks the length of a response, also if it has no Content-Length.
type exactReader struct {
	io.ReadCloser
	left int64
}

func (r *exactReader) Read(p []byte) (int, error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	n, err := r.ReadCloser.Read(p[:min(int64(len(p)), r.left)])
	if r.left -= int64(n); r.left > 0 && errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (s *store) Delete(ctx context.Context, key string) error {
	if err := remote.CheckKey(key); err != nil {
		return err
	}
	done, err := s.writes.begin(ctx, key)
	if err != nil {
		return s.wrap(ctx, "DeleteObject", key, err)
	}
	defer done()
	_, err = s.client.DeleteObject(ctx, &sdk.DeleteObjectInput{Bucket: &s.bucket, Key: new(s.prefix + key)})
	// Unlike Amazon, some servers report a missing key.
	if err = s.wrap(ctx, "DeleteObject", key, err); errors.Is(err, remote.ErrNotFound) {
		return nil
	}
	return err
}

func (s *store) List(ctx context.Context, prefix, after string, limit int) ([]remote.Object, error) {
	if err := remote.CheckList(prefix, limit); err != nil {
		return nil, err
	}
	input := &sdk.ListObjectsV2Input{Bucket: &s.bucket, Prefix: new(s.prefix + prefix)}
	// Servers differ on a start outside of the prefix, so none is sent.
	if after > prefix {
		if !strings.HasPrefix(after, prefix) {
			return nil, nil
		}
		input.StartAfter = new(s.prefix + after)
	}
	objects, err := s.list(ctx, input, limit)
	return objects, s.wrap(ctx, "ListBucket", prefix, err)
}

// ascending accepts both orders that remote.Store allows.
func ascending(a, b string) bool {
	return a < b || slices.Compare(strings.Split(a, "/"), strings.Split(b, "/")) < 0
}

// list follows continuation tokens. A page may be short or empty without being the last one, for
// example where a versioned bucket has many delete markers.
func (s *store) list(ctx context.Context, input *sdk.ListObjectsV2Input, limit int) ([]remote.Object, error) {
	var objects []remote.Object
	for previous := aws.ToString(input.StartAfter); len(objects) < limit; {
		input.MaxKeys = new(int32(min(limit-len(objects), remote.PageSize)))
		page, err := s.client.ListObjectsV2(ctx, input)
		if err != nil {
			return nil, err
		}
		for _, entry := range page.Contents {
			key := aws.ToString(entry.Key)
			if !ascending(previous, key) || !strings.HasPrefix(key, *input.Prefix) {
				return nil, fmt.Errorf("the listing is not sorted, or leaves its prefix: %q follows %q", key, previous)
			}
			previous = key
			// Consoles add folder markers, which are no objects of this store.
			if key = key[len(s.prefix):]; remote.CheckKey(key) == nil {
				objects = append(objects, remote.Object{Key: key, Size: aws.ToInt64(entry.Size)})
			}
		}
		if page.IsTruncated == nil {
			return nil, errNotS3
		}
		if !*page.IsTruncated {
			break
		}
		if next := aws.ToString(page.NextContinuationToken); next == "" || next == aws.ToString(input.ContinuationToken) {
			return nil, errors.New("the listing is truncated, but has no new continuation token")
		}
		input.ContinuationToken = page.NextContinuationToken
	}
	return objects[:min(len(objects), limit)], nil
}
