package digestmd5

import "testing"

// FuzzTokens: no token of somebody without the password is accepted, and any challenge can be answered safely.
func FuzzTokens(f *testing.F) {
	for _, user := range []string{"ann", "nobody", `a"\`} {
		response, _, _ := Respond(Challenge("nonce"), user, "", "cnonce")
		f.Add(response)
	}
	f.Add(Challenge(`a",username="b`))
	f.Fuzz(func(t *testing.T, token string) {
		passwords := map[string]string{"ann": "secret"}
		if user, rspauth, err := Verify(token, "nonce", passwords); err == nil || user != "" || rspauth != "" {
			t.Fatalf("got %q, %q, %v", user, rspauth, err)
		}
		response, _, err := Respond(token, "ann", "secret", "cnonce")
		if err != nil || len(response) > MaxTokenBytes {
			return
		}
		offer, _ := parseDirectives(token)
		if user, _, err := Verify(response, offer["nonce"], passwords); user != "ann" {
			t.Fatalf("the challenge changes the meaning of the response %q: %v", response, err)
		}
	})
}
