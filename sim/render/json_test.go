package render_test

import (
	"encoding/json"
	"strings"
	"testing"

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

func TestWriteJSONAddsEnglishToACopy(t *testing.T) {
	type result struct{ Messages map[string][]*i18n.Message }
	message := i18n.And("a", "b")
	var out strings.Builder
	if err := render.WriteJSON(&out, &result{map[string][]*i18n.Message{"key": {&message}}}); err != nil {
		t.Fatal(err)
	}
	var read result
	if err := json.Unmarshal([]byte(out.String()), &read); err != nil {
		t.Fatal(err)
	}
	if got := *read.Messages["key"][0]; got.Text != render.English(message) || render.In("zh", got) != render.In("zh", message) {
		t.Errorf("the message was read back as %#v", got)
	}
	if message.Text != "" {
		t.Errorf("the original got the text %q", message.Text)
	}
}
