package policy

import "slices"

// IsCertificateRevoked reports whether brokers refuse the client certificates of a subject, such as CN=ada.
func (p *Policy) IsCertificateRevoked(subject string) bool {
	_, found := slices.BinarySearch(p.RevokedCertificates, subject)
	return found
}

// SetCertificateRevoked revokes the client certificates of a subject, or accepts them again.
func (p *Policy) SetCertificateRevoked(subject string, revoked bool) {
	at, found := slices.BinarySearch(p.RevokedCertificates, subject)
	switch {
	case revoked == found:
	case revoked:
		p.RevokedCertificates = slices.Insert(p.RevokedCertificates, at, subject)
	default:
		p.RevokedCertificates = slices.Delete(p.RevokedCertificates, at, at+1)
	}
}

// CertificatesRevokedSince returns the subjects whose certificates former accepts, and p refuses.
func (p *Policy) CertificatesRevokedSince(former *Policy) []string {
	return slices.DeleteFunc(slices.Clone(p.RevokedCertificates), former.IsCertificateRevoked)
}
