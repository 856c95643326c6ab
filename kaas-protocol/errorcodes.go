package protocol

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// errorCodes finds the error codes in responses of one kind: of a response as a whole and of its
// rows.
type errorCodes struct {
	own  int // index of the field ErrorCode, -1 without one
	rows []errorRows
}

// errorRows is a field with rows that have error codes.
type errorRows struct {
	field int
	codes errorCodes
}

// errorCodesOf looks for the fields once, so that a response costs little.
func errorCodesOf(kind reflect.Type) errorCodes {
	codes := errorCodes{own: -1}
	for i := range kind.NumField() {
		field := kind.Field(i)
		switch {
		case field.Name == "ErrorCode" && field.Type.Kind() == reflect.Int16:
			codes.own = i
		case field.Type.Kind() == reflect.Slice && field.Type.Elem().Kind() == reflect.Struct:
			if below := errorCodesOf(field.Type.Elem()); below.own >= 0 || len(below.rows) > 0 {
				codes.rows = append(codes.rows, errorRows{field: i, codes: below})
			}
		}
	}
	return codes
}

// count adds up the codes that are not 0. It returns nil, and allocates nothing, when there are
// none.
func (e *errorCodes) count(response reflect.Value, found map[int16]int64) map[int16]int64 {
	if e.own >= 0 {
		if code := int16(response.Field(e.own).Int()); code != 0 {
			if found == nil {
				found = make(map[int16]int64)
			}
			found[code]++
		}
	}
	for i := range e.rows {
		rows := response.Field(e.rows[i].field)
		for at := range rows.Len() {
			found = e.rows[i].codes.count(rows.Index(at), found)
		}
	}
	return found
}

// isRoutine reports whether a code is a step of an exchange that succeeds. Clients try their newest
// version first, join without a member id, find a group's type by describing it as each type, and
// ask whether there are ACLs or credentials.
func isRoutine(key kmsg.Key, code int16) bool {
	const unsupportedVersion, securityDisabled, groupIDNotFound, memberIDRequired, resourceNotFound = 35, 54, 69, 79, 91
	switch key {
	case kmsg.ApiVersions:
		return code == unsupportedVersion
	case kmsg.JoinGroup:
		return code == memberIDRequired
	case kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe, kmsg.ShareGroupDescribe, kmsg.StreamsGroupDescribe:
		return code == groupIDNotFound
	case kmsg.DescribeACLs:
		return code == securityDisabled
	case kmsg.DescribeUserSCRAMCredentials:
		return code == resourceNotFound
	default:
		return false
	}
}

// responseKind is the struct of an API's responses; nil when the API is not known.
func responseKind(key int16) reflect.Type {
	response := kmsg.ResponseForKey(key)
	if response == nil {
		return nil
	}
	return reflect.TypeOf(response).Elem()
}
