// Package tiering tests tiered storage with broker processes and a real S3 server from rigs/s3.
//
// The server is SeaweedFS, or Ceph with KAAS_S3_SERVER=ceph. TIER=soak adds what has to wait for
// owner tokens: restarts, long outages, a copy of the volume, and recovery.
package tiering
