package adminapi

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// OwnerFileName is the name of the file in a node's data folder that holds its OwnerLogin, as a header for curl -H @FILE.
const OwnerFileName = "admin-login"

// OwnerFolderHeader is the header in which /healthz names the folder of that file, escaped as in a URL's query.
const OwnerFolderHeader = "Quorumlab-Login-Folder"

// ownerFilePrefix precedes the login in its file.
const ownerFilePrefix = "Authorization: digest "

// An OwnerLogin is the NAME:PASSWORD with which whoever can read a node's data folder uses its admin address, if the
// configuration has no login. Each process draws a new one, so it is worthless to whoever takes the port of a stopped node.
type OwnerLogin string

// NewOwnerLogin returns a random login.
func NewOwnerLogin() OwnerLogin { return OwnerLogin("owner:" + rand.Text()) }

// FileContent returns the content of the file OwnerFileName.
func (l OwnerLogin) FileContent() []byte { return []byte(ownerFilePrefix + l + "\n") }

// At returns a login that the node accepts only on a connection to the given address. A client sends nothing else, because
// any server can name the folder of another.
func (l OwnerLogin) At(address net.Addr) string {
	mac := hmac.New(sha256.New, []byte(l))
	io.WriteString(mac, address.String())
	return fmt.Sprintf("owner:%x", mac.Sum(nil))
}

// readOwnerLogin returns the login in the folder that an OwnerFolderHeader names, or "" if this user cannot read one there.
func readOwnerLogin(header string) OwnerLogin {
	folder, err := url.QueryUnescape(header)
	if err != nil || !strings.HasPrefix(folder, "/") || strings.HasPrefix(filepath.ToSlash(folder), "//") { // Windows would call that host.
		return ""
	}
	name := filepath.Join(folder, OwnerFileName)
	if info, err := os.Lstat(name); err != nil || !info.Mode().IsRegular() || info.Size() > 1<<10 {
		return ""
	}
	content, _ := os.ReadFile(name)
	if login, ok := strings.CutPrefix(strings.TrimSpace(string(content)), ownerFilePrefix); ok {
		return OwnerLogin(login)
	}
	return ""
}
