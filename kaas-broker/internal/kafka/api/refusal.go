package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// refusal is an answer that is decided here: a Kafka error with a message of its own for the
// client.
type refusal struct {
	code    *kerr.Error
	message string
}

// refuse returns an error that codeOf and messageOf turn into exactly this code and text.
func refuse(code *kerr.Error, format string, args ...any) error {
	return &refusal{code: code, message: fmt.Sprintf(format, args...)}
}

func (r *refusal) Error() string { return r.message }

// Unwrap makes the code findable.
func (r *refusal) Unwrap() error { return r.code }

// refusalOf returns the response fields for an error of an admin request: code and text, 0 and nil
// without an error. An error that is not the client's fault is logged here, and returned without
// details.
func (h *Handlers) refusalOf(ctx context.Context, subject string, err error) (code int16, message *string) {
	if err == nil {
		return 0, nil
	}
	switch known := kafkaError(err); {
	case known == kerr.UnknownServerError || known == kerr.KafkaStorageError:
		h.Logger.Error().Ctx(ctx).Err(err).Str("subject", subject).Msg("admin request failed")
		if errors.Is(err, storage.ErrStorageFull) { // Kafka's text would suggest a broken disk.
			return known.Code, new("A volume has too little free space for this change; see kaas status.")
		}
		return plainly(err)
	case err == error(known): //nolint:errorlint // not wrapped: there is nothing more to say
		return plainly(err)
	default:
		return known.Code, messageOf(err)
	}
}

// Refusal is refusalOf for package admin. err is not nil.
func (h *Handlers) Refusal(ctx context.Context, subject string, err error) (code int16, message string) {
	code, text := h.refusalOf(ctx, subject, err)
	return code, *cmp.Or(text, new(""))
}

// ErrorCode is the Kafka error code of an error, and 0 for nil.
func ErrorCode(err error) int16 { return codeOf(err) }
