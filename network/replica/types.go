package replica

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/wal"
	"quorumlab/protocols/codec"
)

// The encoding identifies a field by its position. So a folder, a backup and the handshake with a peer each have a description of
// the types with which they were written. Those from before there were descriptions have none, and are trusted.

// types describes the types of a state machine.
type types struct{ Command, Result, Snapshot codec.Description }

func typesOf[C, R, S any]() types {
	return types{codec.Describe[C](), codec.Describe[R](), codec.Describe[S]()}
}

// encode returns one line of JSON, without its end.
func (t types) encode() string {
	encoded, _ := json.Marshal(t) // It has only strings and integers.
	return string(encoded)
}

// otherTypes is the description of another version of the program, with the fields that only that one has.
type otherTypes struct {
	types
	// unknown holds those of commands and snapshots, on which the state depends.
	unknown, unknownInResults []codec.UnknownField
}

// compare decodes another version's description. The error names a field that one of the two would misread.
func (t types) compare(encoded string) (other otherTypes, _ error) {
	if err := json.Unmarshal([]byte(encoded), &other.types); err != nil {
		return other, fmt.Errorf("the description of the types is malformed: %w", err)
	}
	inCommands, commandErr := t.Command.Compare(other.Command, "command")
	inResults, resultErr := t.Result.Compare(other.Result, "result")
	inSnapshots, snapshotErr := t.Snapshot.Compare(other.Snapshot, "snapshot")
	other.unknown, other.unknownInResults = slices.Concat(inCommands, inSnapshots), inResults
	return other, cmp.Or(commandErr, resultErr, snapshotErr)
}

// checkStored returns an error unless this program reads all that was stored with the given description.
func (t types) checkStored(encoded string) error {
	other, err := t.compare(encoded)
	if unknown := slices.Concat(other.unknown, other.unknownInResults); err == nil && len(unknown) > 0 {
		err = fmt.Errorf("the field %s is missing", unknown[0].Path)
	}
	if err != nil {
		return fmt.Errorf("%w\n  hint: keep each field with its place and type, also to go back to an older version, and add new ones at the end; "+
			"a renamed field needs the tag `formerly:\"OldName\"`", err)
	}
	return nil
}

// checkFolder returns an error if this program would misread a replica's folder. It changes nothing.
func (t types) checkFolder(dir string) error {
	name := filepath.Join(dir, realnode.TypesFile)
	stored, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if err := t.checkStored(string(stored)); err != nil {
		return fmt.Errorf("the program's types do not fit those in %s: %w\n  If the types have not changed, that file is damaged: remove it", name, err)
	}
	return nil
}

// store puts the description into a folder. The caller holds the folder's lock, and has written no command to it yet.
func (t types) store(dir string) error {
	name, encoded := filepath.Join(dir, realnode.TypesFile), t.encode()
	if stored, _ := os.ReadFile(name); string(stored) == encoded {
		return nil
	}
	if err := t.checkFolder(dir); err != nil { // Another version may have run before the lock was taken.
		return err
	}
	return wal.WriteTextAtomically(wal.OS{}, name, encoded)
}

// peerTypes is what the last handshake with a peer of another version has shown.
type peerTypes struct {
	// command describes its commands, unless conflict says why it was refused.
	command  codec.Description
	conflict error
}

// codecFor implements tcp.Config.CodecFor. A result may lose an appended field, because the replica would not have computed that itself.
func (h *host) codecFor(peer ID, encoded string) (*codec.Codec, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if encoded == "" || encoded == h.types.encode() {
		delete(h.peerTypes, peer)
		return h.disk.Codec, nil
	}
	other, err := h.types.compare(encoded)
	if err != nil {
		err = fmt.Errorf("the types of replica %d do not fit those of replica %d: %w", h.config.ID, peer, err)
	}
	h.peerTypes[peer] = peerTypes{other.Command, err}
	return h.disk.Codec.Guarding(other.unknown), err
}

// otherVersions returns the peers whose types differ from this replica's.
func (h *host) otherVersions() map[ID]peerTypes {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.peerTypes) == 0 {
		return nil
	}
	return maps.Clone(h.peerTypes)
}

// describeConflict says why a peer has been refused, or returns "".
func (h *host) describeConflict() string {
	for _, peer := range h.otherVersions() {
		if peer.conflict != nil {
			return peer.conflict.Error()
		}
	}
	return ""
}

// describeEarlyField says which field of a command would stop a connected peer, or returns "".
func describeEarlyField[C any](h *host, command C) string {
	for id, peer := range h.otherVersions() {
		if peer.conflict != nil {
			continue
		}
		if path := codec.FindLostField(command, peer.command); path != "" && slices.Contains(h.connectedPeers(), id) {
			return fmt.Sprintf("replica %d does not know the field command%s; leave that zero until all replicas have the new version", id, path)
		}
	}
	return ""
}
