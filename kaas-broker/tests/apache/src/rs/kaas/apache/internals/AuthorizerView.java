package rs.kaas.apache.internals;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.Authorizer;
import rs.kaas.apache.cluster.Broker;
import scala.Option;

/** Stands in for a broker's Authorizer, with the requests that manage ACLs. */
record AuthorizerView(Broker broker) {
    static Option<Plugin<Authorizer>> of(Broker broker) {
        if (!broker.settings().hasAuthorizer()) {
            return Option.empty();
        }
        return Option.apply(Plugin.wrapInstance(StandIn.of(Authorizer.class, new AuthorizerView(broker)), null, "authorizer"));
    }

    Iterable<AclBinding> acls(AclBindingFilter filter) {
        DescribeAclsResponse response = broker.send(new DescribeAclsRequest.Builder(filter), DescribeAclsResponse.class);
        response.error().error().maybeThrow();
        return DescribeAclsResponse.aclBindings(response.acls());
    }

    List<CompletableFuture<AclCreateResult>> createAcls(AuthorizableRequestContext context, List<AclBinding> acls) {
        var request = new CreateAclsRequestData().setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList());
        return broker.send(new CreateAclsRequest.Builder(request), CreateAclsResponse.class).results().stream()
            .map(result -> new AclCreateResult(Errors.forCode(result.errorCode()).exception()))
            .map(CompletableFuture::completedFuture)
            .toList();
    }

    List<CompletableFuture<AclDeleteResult>> deleteAcls(AuthorizableRequestContext context, List<AclBindingFilter> filters) {
        var request = new DeleteAclsRequestData().setFilters(filters.stream().map(DeleteAclsRequest::deleteAclsFilter).toList());
        return broker.send(new DeleteAclsRequest.Builder(request), DeleteAclsResponse.class).filterResults().stream()
            .map(result -> new AclDeleteResult(Errors.forCode(result.errorCode()).exception()))
            .map(CompletableFuture::completedFuture)
            .toList();
    }
}
