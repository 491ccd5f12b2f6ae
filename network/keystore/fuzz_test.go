package keystore_test

import (
	"bytes"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"software.sslmate.com/src/go-pkcs12"

	"quorumlab/network/keystore"
)

// FuzzStores: any file is loaded or refused, as a key store and as a trust store, with bounded memory.
func FuzzStores(f *testing.F) {
	folder := f.TempDir()
	previous := must(os.Getwd())
	os.Chdir(folder) // Fuzzing does not allow f.Chdir.
	_, root := writeStores(f)
	os.Chdir(previous)
	for _, name := range must(filepath.Glob(folder + "/*.*")) {
		f.Add(must(os.ReadFile(name)), "sécret")
	}
	f.Add(must(pkcs12.Passwordless.EncodeTrustStore([]*x509.Certificate{root}, "")), "") // No MAC protects this one.
	f.Fuzz(func(t *testing.T, content []byte, password string) {
		name := folder + "/fuzzed"
		write(t, name, content)
		for _, files := range []keystore.Files{{Certificate: name, KeyPassword: password}, {Authority: name, AuthorityPassword: password}} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := keystore.Load(files)
			runtime.ReadMemStats(&after)
			if _, ok := errors.AsType[*keystore.Error](err); err != nil && !ok {
				t.Errorf("the error %v names no field", err)
			}
			if grown := int64(after.Sys) - int64(before.Sys); grown > 64<<20 {
				t.Errorf("the process has grown by %d bytes", grown)
			}
		}
	})
}

func TestHugeIterationCountIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	_, root := writeStores(t)
	store := must(pkcs12.Modern2023.WithIterations(0x8001).EncodeTrustStore([]*x509.Certificate{root}, "pw"))
	count := []byte{2, 3, 0, 0x80, 1}
	// The first count is that of the encryption, and the last that of the MAC.
	for _, at := range []int{bytes.Index(store, count), bytes.LastIndex(store, count)} {
		changed := bytes.Clone(store)
		changed[at+2] = 0x7f
		write(t, "slow.p12", changed)
		for _, files := range []keystore.Files{{Certificate: "slow.p12", KeyPassword: "pw"}, {Authority: "slow.p12", AuthorityPassword: "pw"}} {
			// The library would notice the change only after it has derived a key, and blame the password.
			if _, err := keystore.Load(files); err == nil || errors.Is(err, keystore.ErrPassword) {
				t.Errorf("got %v", err)
			}
		}
	}
}
