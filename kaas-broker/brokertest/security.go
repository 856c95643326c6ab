package brokertest

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
)

// Operation is what an ACL allows or denies.
type Operation = auth.Operation

// The operations of Kafka's ACLs. As in Kafka, allowing Read, Write, Delete or Alter also allows
// Describe.
const (
	All             = auth.All
	Read            = auth.Read
	Write           = auth.Write
	Create          = auth.Create
	Delete          = auth.Delete
	Alter           = auth.Alter
	Describe        = auth.Describe
	DescribeConfigs = auth.DescribeConfigs
	AlterConfigs    = auth.AlterConfigs
	IdempotentWrite = auth.IdempotentWrite
)

// Resource is what an ACL applies to. The name "*" matches every resource of its type.
type Resource struct {
	kind    kmsg.ACLResourceType
	name    string
	pattern kmsg.ACLResourcePatternType
}

func literal(kind kmsg.ACLResourceType, name string) Resource {
	return Resource{kind, name, kmsg.ACLResourcePatternTypeLiteral}
}

// Topic is the topic of this name.
func Topic(name string) Resource { return literal(kmsg.ACLResourceTypeTopic, name) }

// Group is the consumer group of this name.
func Group(name string) Resource { return literal(kmsg.ACLResourceTypeGroup, name) }

// TransactionalID is the transactional id of this name.
func TransactionalID(name string) Resource { return literal(kmsg.ACLResourceTypeTransactionalId, name) }

// ClusterResource is the cluster itself, which most administrative requests need an ACL for.
func ClusterResource() Resource { return literal(kmsg.ACLResourceTypeCluster, auth.ClusterName) }

// Prefixed matches every resource whose name begins with the name of r.
func (r Resource) Prefixed() Resource {
	r.pattern = kmsg.ACLResourcePatternTypePrefixed
	return r
}

// CreateUser stores a user for SCRAM-SHA-512, SCRAM-SHA-256 and PLAIN, or changes its password. It
// returns when every running broker accepts the password. It needs the option [Authentication] or
// [Authorization].
func (b *Broker) CreateUser(name, password string) {
	b.t.Helper()
	what := "create user " + name
	if !b.settings.authentication {
		b.t.Fatalf("%s: start with the option brokertest.Authentication or brokertest.Authorization", what)
	}
	// Kafka's API takes one credential of a user at a time. The numbers are those of its protocol.
	for number, mechanism := range map[int8]string{1: auth.ScramSHA256, 2: auth.ScramSHA512} {
		salt, salted, err := scram.SaltPassword(mechanism, auth.Secret(password))
		if err != nil {
			b.t.Fatalf("%s: %v", what, err)
		}
		request := &kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{
			Name: name, Mechanism: number, Iterations: scram.DefaultIterations, Salt: salt, SaltedPassword: salted,
		}}}
		await(b.t, what, func(ctx context.Context) error {
			response := &kmsg.AlterUserSCRAMCredentialsResponse{}
			if err := b.askController(ctx, request, response); err != nil {
				return err
			}
			return responseError(response.Results[0].ErrorCode, response.Results[0].ErrorMessage)
		})
	}
}

// Allow creates ACLs that allow a user, or all users for "*", operations on a resource. It returns
// when every running broker enforces them. It needs the option [Authorization].
func (b *Broker) Allow(user string, resource Resource, operations ...Operation) {
	b.t.Helper()
	b.createACLs(kmsg.ACLPermissionTypeAllow, user, resource, operations)
}

// Deny is like Allow, for ACLs that deny. They win over those that allow.
func (b *Broker) Deny(user string, resource Resource, operations ...Operation) {
	b.t.Helper()
	b.createACLs(kmsg.ACLPermissionTypeDeny, user, resource, operations)
}

func (b *Broker) createACLs(permission kmsg.ACLPermissionType, user string, resource Resource, operations []Operation) {
	b.t.Helper()
	what := "create ACLs for " + user
	if !b.settings.authorization {
		b.t.Fatalf("%s: start with the option brokertest.Authorization", what)
	}
	if len(operations) == 0 {
		b.t.Fatalf("%s: name at least one operation", what)
	}
	request := &kmsg.CreateACLsRequest{Version: 3}
	for _, operation := range operations {
		request.Creations = append(request.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: resource.kind, ResourceName: resource.name, ResourcePatternType: resource.pattern,
			Principal: "User:" + user, Host: auth.Wildcard, Operation: kmsg.ACLOperation(operation), PermissionType: permission,
		})
	}
	await(b.t, what, func(ctx context.Context) error {
		response := &kmsg.CreateACLsResponse{}
		if err := b.askController(ctx, request, response); err != nil {
			return err
		}
		for _, result := range response.Results {
			if err := responseError(result.ErrorCode, result.ErrorMessage); err != nil {
				return err
			}
		}
		return nil
	})
}

// askController sends a request to the active controller. It answers changes of users and ACLs with
// REQUEST_TIMED_OUT until all brokers have confirmed them.
func (b *Broker) askController(ctx context.Context, request kmsg.Request, response kmsg.Response) error {
	r := b.running.Load()
	if b.cluster != nil {
		var err error
		if _, r, err = b.cluster.controller(); err != nil {
			return err
		}
	}
	if r == nil {
		return errStopped
	}
	return r.request(ctx, request, response)
}
