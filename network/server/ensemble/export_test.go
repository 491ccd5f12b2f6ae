package ensemble

import (
	"context"
	"errors"
	"net/http"
	"testing"
)

func TestUnansweredCancelIsInconclusive(t *testing.T) {
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	server := serve(t, func(http.ResponseWriter, *http.Request) {
		giveUp()
		panic(http.ErrAbortHandler)
	})
	err := CancelExport(ctx, []string{server.URL})
	if failure, ok := errors.AsType[*OperationError](err); !ok || !failure.Inconclusive {
		t.Errorf("the error is %#v", err)
	}
}
