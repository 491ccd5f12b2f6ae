package digestmd5

import (
	"strings"
	"testing"
)

var passwords = map[string]string{"ann": "pw", "zoë": "pässword", `a"b\`: "пароль"}

// The responses were recorded from Java's SaslClient, which also accepted each rspauth.
func TestJavaClient(t *testing.T) {
	for _, test := range []struct{ user, response, rspauth string }{
		{
			`ann`, `charset=utf-8,username="ann",realm="zk-sasl-md5",nonce="nonce",nc=00000001,cnonce="jUgu/r7APRMVbPmdBwl5ZYlxOkoT/7KMdSTd9yqJ",` +
				`digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,response=2d9486dec8b6e6475307adb0aef76b7d,qop=auth,authzid="ann"`,
			"rspauth=14980dd36bbc89a1dcdded4a573edb07",
		},
		{
			`ann`, `charset=utf-8,username="ann",realm="zk-sasl-md5",nonce="nonce",nc=00000001,cnonce="wywLZcTeUt8eFKrYpFQKwN269k8/NoorxZEqckCG",` +
				`digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,response=b1b494c70965069ce140d0537404ee45,qop=auth,authzid="bob"`,
			"rspauth=26368a31ba5a58e97624a01635cb12b3",
		},
		{
			`zoë`, `charset=utf-8,username="zoë",realm="zk-sasl-md5",nonce="nonce",nc=00000001,cnonce="ixhek3TnAnlb7f6HJHQpTYGCVaOrtFWb0jKQJmmt",` +
				`digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,response=16c173fc1f91163f269e018df710d92c,qop=auth`,
			"rspauth=ab3eaf04466a9912aa15d830b7e2ab03",
		},
		{
			`a"b\`, `charset=utf-8,username="a\"b\\",realm="zk-sasl-md5",nonce="nonce",nc=00000001,cnonce="hh4wf/AGoAszlaxW9Jlevj0m0iMxhrKARBJXc0j/",` +
				`digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,response=84f020d7ba407ba6498baf1a338f37f6,qop=auth`,
			"rspauth=b7d60a50354041aee7135e510b6ed3a2",
		},
	} {
		if user, rspauth, err := Verify(test.response, "nonce", passwords); user != test.user || rspauth != test.rspauth || err != nil {
			t.Errorf("%s: got %q, %q, %v", test.response, user, rspauth, err)
		}
	}
}

func TestRespond(t *testing.T) {
	for name, password := range passwords {
		response, want, _ := Respond(Challenge("nonce"), name, password, "cnonce")
		if user, rspauth, err := Verify(response, "nonce", passwords); user != name || rspauth != want || err != nil {
			t.Errorf("%s: got %q, %q, %v", response, user, rspauth, err)
		}
	}
}

// The proof is the same however the text "NONCE:00000001:00000001:CNONCE" is divided.
func TestNoncesCannotBeDividedDifferently(t *testing.T) {
	if _, _, err := Respond(Challenge("nonce:"+firstUse), "ann", "right", PeerNonce("3")); err == nil {
		t.Error("a challenge with a colon is answered")
	}
	response, _, _ := Respond(Challenge("nonce"), "ann", "right", firstUse+":"+PeerNonce("3"))
	if _, _, err := Verify(response, "nonce", map[string]string{"ann": "right"}); err == nil {
		t.Error("a response with a colon is accepted")
	}
}

func TestVerifyRejects(t *testing.T) {
	respond := func(nonce, user, password string) string {
		response, _, _ := Respond(Challenge(nonce), user, password, "cnonce")
		return response
	}
	right := respond("nonce", "ann", "pw")
	for response, want := range map[string]string{
		respond("nonce", "ann", "hunter2"):                     "password of ann",
		respond("nonce", "hunter2", ""):                        "not in the JAAS file",
		respond("earlier", "ann", "pw"):                        "challenge",
		strings.Replace(right, firstUse, "00000002", 1):        "challenge",
		strings.Replace(right, "zookeeper/", "imap/", 1):       "service",
		strings.Replace(right, `realm="`, `realm="x`, 1):       "realm",
		strings.Replace(right, "qop=auth", "qop=auth-conf", 1): "encryption",
		right + `,authzid="bob"`:                               "password of ann",
		right + `,USERNAME="bob"`:                              "repeats",
		right + `,a="hunter2`:                                  "syntax",
		right + strings.Repeat(" ", MaxTokenBytes):             "bytes",
		"": "challenge",
	} {
		user, rspauth, err := Verify(response, "nonce", passwords)
		if user != "" || rspauth != "" || err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.300s: got %q, %q, %v; want an error about %q", response, user, rspauth, err, want)
		}
	}
}
