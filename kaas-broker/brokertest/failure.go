package brokertest

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// maxDepth is how many lists lie in one another in a response: groups, topics, partitions.
const maxDepth = 3

// failure is the response to a request in which everything has failed with one code: its rows are
// those of the request, and so are the fields that both have, such as names and partition numbers.
// It is nil when the response's version has no place for a code.
func failure(request kmsg.Request, code int16) kmsg.Response {
	depths := []int{maxDepth, 2, 1, 0}
	if concernsWhole(code) {
		slices.Reverse(depths)
	}
	for _, depth := range depths {
		response := request.ResponseKind()
		fail(reflect.ValueOf(response).Elem(), reflect.ValueOf(request).Elem(), code, depth)
		if metadata, is := response.(*kmsg.MetadataResponse); is && code != kerr.RebootstrapRequired.Code {
			metadata.ErrorCode = 0 // clients look for no other code there (KIP-1102)
		}
		if carries(response, code) {
			return response
		}
	}
	return nil
}

// concernsWhole reports whether a code is about a group, its coordinator, a session or the
// cluster, and not about a topic or partition. Clients look for it in the outermost place that a
// response has.
func concernsWhole(code int16) bool {
	return slices.Contains([]int16{
		kerr.CoordinatorLoadInProgress.Code, kerr.CoordinatorNotAvailable.Code, kerr.NotCoordinator.Code, kerr.GroupAuthorizationFailed.Code,
		kerr.FetchSessionIDNotFound.Code, kerr.InvalidFetchSessionEpoch.Code, kerr.FetchSessionTopicIDError.Code,
		kerr.ShareSessionNotFound.Code, kerr.InvalidShareSessionEpoch.Code, kerr.ShareSessionLimitReached.Code,
		kerr.RebootstrapRequired.Code,
	}, code)
}

// carries reports whether a client can see the code: kmsg's responses have the fields of all
// versions, and leave out what theirs has not.
func carries(response kmsg.Response, code int16) bool {
	received := kmsg.ResponseForKey(response.Key())
	received.SetVersion(response.GetVersion())
	return received.ReadFrom(codec.AppendResponseBody(nil, response)) == nil && hasErrorCode(reflect.ValueOf(received).Elem(), code)
}

func hasErrorCode(row reflect.Value, code int16) bool {
	if field, has := codeOf(row); has && field.Int() == int64(code) {
		return true
	}
	for i := range row.NumField() {
		if rows := row.Field(i); listOfStructs(rows.Type()) {
			for j := range rows.Len() {
				if hasErrorCode(rows.Index(j), code) {
					return true
				}
			}
		}
	}
	return false
}

// fail puts the code into the rows that stand for those of the request, to the given depth, or into
// the whole where there are none.
func fail(to, from reflect.Value, code int16, depth int) {
	if field, has := codeOf(to); !addRows(to, from, code, depth) && has {
		field.SetInt(int64(code))
	}
}

// addRows makes a row for each that was asked for in the lists whose rows can fail, and reports
// whether it made any.
func addRows(to, from reflect.Value, code int16, depth int) (made bool) {
	if depth == 0 {
		return false
	}
	for i := range to.NumField() {
		rows, asked := to.Field(i), askedFor(from, to.Type().Field(i).Name)
		if !listOfStructs(rows.Type()) || !canFail(rows.Type().Elem()) || !asked.IsValid() || asked.Kind() != reflect.Slice {
			continue
		}
		for j := range asked.Len() {
			row := reflect.New(rows.Type().Elem())
			if defaults, has := row.Interface().(interface{ Default() }); has {
				defaults.Default()
			}
			if item := asked.Index(j); item.Kind() == reflect.Struct {
				copyFields(row.Elem(), item)
				fail(row.Elem(), item, code, depth-1)
			} else {
				identify(row.Elem(), item)
				fail(row.Elem(), reflect.ValueOf(struct{}{}), code, 0)
			}
			rows.Set(reflect.Append(rows, row.Elem()))
			made = true
		}
	}
	return made
}

// askedFor is the request's list for a list of the response, which has the same name but in these
// cases.
func askedFor(request reflect.Value, name string) reflect.Value {
	list := request.FieldByName(name)
	if list.IsValid() && (list.Kind() != reflect.Slice || list.Len() > 0) {
		return list
	}
	others := map[string][]string{
		"Topics": {"TopicNames"}, "Coordinators": {"CoordinatorKeys"}, "TransactionStates": {"TransactionalIDs"},
		"Results": {"Creations", "Filters", "Upsertions", "Deletions"}, "Dirs": {"Topics"}, "Groups": {"GroupIDs"},
	}
	for _, other := range others[name] {
		if rows := request.FieldByName(other); rows.IsValid() && rows.Len() > 0 {
			return rows
		}
	}
	if dirs := request.FieldByName("Dirs"); name == "Topics" && dirs.IsValid() {
		return topicsOf(dirs)
	}
	return list
}

// topicsOf gathers the topics that AlterReplicaLogDirs lists for each log directory.
func topicsOf(dirs reflect.Value) reflect.Value {
	var all reflect.Value
	for i := range dirs.Len() {
		topics := dirs.Index(i).FieldByName("Topics")
		if all.IsValid() {
			topics = reflect.AppendSlice(all, topics)
		}
		all = topics
	}
	return all
}

// copyFields fills in what the request says under the same name.
func copyFields(to, from reflect.Value) {
	for i := range to.NumField() {
		if asked := from.FieldByName(to.Type().Field(i).Name); asked.IsValid() && asked.Kind() != reflect.Slice {
			set(to.Field(i), asked)
		}
	}
	if user, name := to.FieldByName("User"), from.FieldByName("Name"); user.IsValid() && name.IsValid() {
		set(user, name) // AlterUserScramCredentials
	}
}

// identify fills in the name or number of a row that the request lists as a plain value: the row's
// first field of that type.
func identify(row, value reflect.Value) {
	for _, kind := range []reflect.Type{value.Type(), reflect.PointerTo(value.Type())} {
		for i := range row.NumField() {
			if row.Field(i).Type() == kind {
				set(row.Field(i), value)
				return
			}
		}
	}
}

// set copies a value whose type fits; a name may be a pointer in the response only.
func set(field, value reflect.Value) {
	switch field.Type() {
	case value.Type():
		field.Set(value)
	case reflect.PointerTo(value.Type()):
		pointer := reflect.New(value.Type())
		pointer.Elem().Set(value)
		field.Set(pointer)
	}
}

func listOfStructs(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct
}

// canFail reports whether rows of a type, or rows within them, have a code.
func canFail(row reflect.Type) bool {
	if _, has := row.FieldByName("ErrorCode"); has {
		return true
	}
	for i := range row.NumField() {
		if list := row.Field(i).Type; listOfStructs(list) && canFail(list.Elem()) {
			return true
		}
	}
	return false
}

func codeOf(row reflect.Value) (reflect.Value, bool) {
	field := row.FieldByName("ErrorCode")
	return field, field.IsValid() && field.Kind() == reflect.Int16
}

// unanswered reports whether the client waits for no response.
func unanswered(request kmsg.Request) bool {
	produce, is := request.(*kmsg.ProduceRequest)
	return is && produce.Acks == 0
}
