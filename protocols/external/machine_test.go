package external

import (
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/external/files"
)

// appender is a program that appends a byte to a file and starts an fsync for each message.
type appender struct{ file *files.File }

func (appender) Start(m Machine) Process {
	file, _ := m.Files.Root().Open("log", files.OpenFlags{Create: true})
	m.Files.Root().StartSync()
	return appender{file}
}

func (appender) Stop() {}

func (a appender) Step(in Input) Output {
	if strings.Contains(in.Stdin, "append") {
		a.file.WriteAt([]byte("x"), a.file.Stat().Size)
		a.file.StartSync()
	}
	return Output{}
}

func TestCopiesHaveTheirOwnFiles(t *testing.T) {
	protocol := (&Cluster{Program: appender{}, Names: []string{"n1", "n2"}, Disk: true}).Protocol()
	c, err := codec.NewCodec(protocol.Types)
	if err != nil {
		t.Fatal(err)
	}
	boot := func(disk protocols.Record) protocols.FileSystemNode {
		n, _ := protocol.New(protocols.Config{Self: 1})
		step(n, protocols.Recovered{Disk: protocols.Disk{Meta: disk}})
		step(n, protocols.TimerFired{Timer: startTimer})
		step(n, messageFromPeer(`{"type":"append"}`))
		return n.(protocols.FileSystemNode)
	}
	expect := func(disk protocols.Record, want string) {
		t.Helper()
		if got := disk.(diskImage).Listing; got != want {
			t.Errorf("the files are %q, want %q", got, want)
		}
	}
	original := boot(nil)
	unsynced, failed := c.Clone(original).(protocols.FileSystemNode), c.Clone(original).(protocols.FileSystemNode)
	step(original, protocols.Persisted{Mark: 2})
	step(failed, protocols.SyncFailed{Mark: 2})
	expect(original.FilesAfterCrash(0, true, 0, false), "log 1 B")
	expect(unsynced.FilesAfterCrash(0, true, 0, false), "")
	expect(unsynced.FilesAfterCrash(1, true, 0, false), "log 0 B")
	expect(failed.FilesAfterCrash(0, false, 0, false), "log 0 B")

	image := unsynced.FilesAfterCrash(0, false, 0, false)
	expect(boot(image).FilesAfterCrash(0, false, 0, false), "log 2 B")
	expect(boot(image).FilesAfterCrash(0, true, 0, false), "")
}
