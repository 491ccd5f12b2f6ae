package foreign

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/template"
)

// Node is one machine of the cluster.
type Node struct {
	// ID counts from 1.
	ID int
	// Name is the scenario's name for it, such as n1.
	Name string
	// Host is its IP address.
	Host string
}

// Context holds what a template can use. The function `list NODES SEPARATOR PATTERN` joins one copy of the pattern for
// each node, in which the words ID, NAME and HOST are replaced.
type Context struct {
	// Node is the node that the command or file is for.
	Node
	// Members lists the members. A node that joins is among them, and one that leaves is not.
	Members []Node
	// Others lists those members that are not the node itself.
	Others []Node
	// IsJoining is true if the node has been added to a cluster that was running.
	IsJoining bool
	// Dir is the absolute path of the node's folder, whose subfolder data is its disk.
	Dir string
	// Here is the absolute path of the folder with the server's file. Server sets it.
	Here string
	// Lab is the absolute path of quorumlab's own program.
	Lab string
	// Settings is Server.Settings. Server sets it.
	Settings map[string]string
}

// list implements the templates' function of that name.
func list(nodes []Node, separator, pattern string) string {
	parts := make([]string, len(nodes))
	for i, n := range nodes {
		parts[i] = strings.NewReplacer("ID", strconv.Itoa(n.ID), "NAME", n.Name, "HOST", n.Host).Replace(pattern)
	}
	return strings.Join(parts, separator)
}

// Expand executes one of the server's templates. key names it in an error.
func (s *Server) Expand(key, text string, c Context) (string, error) {
	t, err := template.New(key).Option("missingkey=error").Funcs(template.FuncMap{"list": list}).Parse(text)
	if err != nil {
		return "", err
	}
	c.Here, c.Settings = s.folder, s.Settings
	c.Others = slices.DeleteFunc(slices.Clone(c.Members), func(n Node) bool { return n.ID == c.ID })
	var expanded strings.Builder
	err = t.Execute(&expanded, c)
	return expanded.String(), err
}

// validateTemplates returns the first error that a template has for a node of a cluster of three.
func (s *Server) validateTemplates() error {
	all := map[string]string{"start": s.Start, "setup": s.Setup, "client": s.Client, "leader": s.Leader, "add": s.Add, "remove": s.Remove}
	for name, text := range s.Files {
		all["files."+name] = text
	}
	members := []Node{{ID: 1}, {ID: 2}, {ID: 3}}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if _, err := s.Expand(key, all[key], Context{Node: members[0], Members: members}); err != nil {
			return fmt.Errorf("%w\n  hint: a template has .ID, .Name, .Host, .Members, .Others, .IsJoining, .Dir, .Here, .Lab, .Settings.NAME and list", err)
		}
	}
	return nil
}

// Prepare writes the files of a node into its folder, and returns the command that starts it.
func (s *Server) Prepare(c Context) (command string, err error) {
	for name, text := range s.Files {
		content, err := s.Expand(name, text, c)
		if err != nil {
			return "", err
		}
		name = filepath.Join(c.Dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return "", err
		}
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			return "", err
		}
	}
	return s.Expand("start", s.Start, c)
}
