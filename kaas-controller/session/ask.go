package session

import (
	"context"
	"crypto/tls"

	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// Ask returns whether the broker at an address says that it is the controller. An error that wraps
// syscall.ECONNREFUSED means that no process listens there. trust should accept any broker
// (trust.Anyone), and is nil without encryption. A nil dial uses TCP.
func Ask(ctx context.Context, address string, trust *tls.Config, dial Dial) (isActive bool, err error) {
	client := NewHTTPClient(trust, dial)
	defer client.CloseIdleConnections()
	answer, err := controllerv1.NewControllerServiceClient(client, baseURL(address, trust != nil)).
		DescribeCluster(ctx, &controllerv1.DescribeClusterRequest{})
	return answer.GetAnsweredByController(), err
}
