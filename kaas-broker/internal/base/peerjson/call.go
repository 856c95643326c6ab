package peerjson

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
)

// Call sends a request to a handler of Serve at a peer address. Only ctx limits its time.
func Call[R any](ctx context.Context, client *http.Client, address, path string, request any) (response R, _ error) {
	body, err := json.Marshal(request)
	if err != nil {
		return response, err
	}
	err = exchange(ctx, client, http.MethodPost, address, path, bytes.NewReader(body), &response)
	if err != nil && ctx.Err() != nil {
		err = ErrTimeout
	}
	return response, err
}

// Serve returns the handler for Call. Its caller must authenticate the other broker.
func Serve[Q, R any](answer func(context.Context, Q) R) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request Q
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBytes)).Decode(&request); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		Write(w, answer(r.Context(), request))
	})
}

// Write responds with a document.
func Write(w http.ResponseWriter, document any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(document) // the caller has gone
}
