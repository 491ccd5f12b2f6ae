package zkport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"quorumlab/network/server/internal/metric"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// jsonObject holds the fields of a JSON response.
type jsonObject = map[string]any

// commands implements the commands of ZooKeeper's AdminServer, with the same names and JSON fields.
// Package admin has the commands "snapshot" and "restore".
var commands = map[string]func(portStatus) jsonObject{
	"ruok":         func(portStatus) jsonObject { return nil },
	"is_read_only": func(q portStatus) jsonObject { return jsonObject{"read_only": q.Role == zookeeper.ReadOnlyRole} },
	"leader": func(q portStatus) jsonObject {
		return jsonObject{"is_leader": q.Role == "leader", "leader_id": zookeeper.ServerNumber(q.Leader)}
	},
	"zabstate": func(q portStatus) jsonObject {
		_, state, _ := strings.Cut(peerStates[q.Role], " - ")
		return jsonObject{"voting": q.Role == "leader" || q.Role == "follower", "zabstate": state}
	},
	"monitor": func(q portStatus) jsonObject {
		all := jsonObject{}
		q.monitor(func(key string, value any) { all[key] = value })
		return all
	},
	"server_stats": portStatus.serverStats,
	"connections":  func(q portStatus) jsonObject { return jsonObject{"connections": q.connectionStats()} },
	"stats": func(q portStatus) jsonObject {
		all := q.serverStats()
		all["connections"] = q.connectionStats()
		return all
	},
	"stat_reset":            func(q portStatus) jsonObject { q.stats.reset(); return nil },
	"connection_stat_reset": func(q portStatus) jsonObject { q.resetConnectionStats(); return nil },
	"configuration":         func(q portStatus) jsonObject { return settingsToJSON(q.config.Settings) },
	"environment":           func(portStatus) jsonObject { return settingsToJSON(environment()) },
	"dump":                  func(q portStatus) jsonObject { return jsonObject{"session_id_to_ephemeral_paths": q.dump().Ephemerals} },
	"watches":               func(q portStatus) jsonObject { return jsonObject{"session_id_to_watched_paths": q.dump().Watched} },
	"watches_by_path":       func(q portStatus) jsonObject { return jsonObject{"path_to_session_ids": q.dump().Watchers()} },
	"dirs": func(q portStatus) jsonObject {
		return jsonObject{"datadir_size": metric.FolderSize(q.config.Data), "logdir_size": metric.FolderSize(cmp.Or(q.config.DataLog, q.config.Data))}
	},
	"voting_view": portStatus.votingView,
	"watch_summary": func(q portStatus) jsonObject {
		return jsonObject{"num_connections": q.Watchers, "num_paths": q.WatchedPaths, "num_total_watches": q.Watches}
	},
}

// aliases maps the short names of the commands of ZooKeeper's AdminServer, mostly four-letter
// words, to their full names.
var aliases = map[string]string{
	"conf": "configuration", "config": "configuration", "cons": "connections", "crst": "connection_stat_reset", "env": "environment",
	"envi": "environment", "isro": "is_read_only", "lead": "leader", "mntr": "monitor", "srst": "stat_reset", "srvr": "server_stats",
	"stat": "stats", "wchc": "watches", "wchp": "watches_by_path", "wchs": "watch_summary",
}

// upperCaseLetter matches one upper-case letter.
var upperCaseLetter = regexp.MustCompile(`[A-Z]`)

// settingsToJSON converts lines of name=value to a JSON object, with the names in snake case.
func settingsToJSON(lines string) jsonObject {
	all := jsonObject{}
	for line := range strings.Lines(lines) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		name = strings.ToLower(upperCaseLetter.ReplaceAllString(name, "_$0")) // The key tickTime becomes tick_time.
		if number, err := strconv.Atoi(value); err == nil {
			all[name] = number
		} else {
			all[name] = value
		}
	}
	return all
}

// serverStats returns the response to the AdminServer command server_stats.
func (s portStatus) serverStats() jsonObject {
	f := s.stats.snapshot()
	return jsonObject{"version": reportedVersion, "read_only": s.Role == zookeeper.ReadOnlyRole, "node_count": s.Nodes, "server_stats": jsonObject{
		"packets_sent": f.sent, "packets_received": f.received, "server_state": s.Role, "last_processed_zxid": s.Zxid,
		"min_latency": f.shortest.Milliseconds(), "avg_latency": f.average(), "max_latency": f.longest.Milliseconds(),
		"outstanding_requests": s.outstanding(), "num_alive_client_connections": len(s.connections()),
	}}
}

// votingView returns the response to the AdminServer command voting_view: the addresses of the voters, by their numbers.
func (s portStatus) votingView() jsonObject {
	var text string
	if !s.inspect(func(node inspectableServer) {
		replica, _ := protocols.As[protocols.Replica](node)
		text, _ = replica.StateMachine().(*tree.Tree).Configuration()
	}) {
		*s.isIncomplete = true
	}
	servers, _ := zookeeper.ParseSpecs(text)
	voters := jsonObject{}
	for _, server := range servers {
		if !server.Observer {
			voters[strconv.Itoa(zookeeper.ServerNumber(server.ID))] = jsonObject{
				"server_addresses": server.QuorumAddresses(), "election_addresses": server.ElectionAddresses(),
				"client_address": server.Client, "learner_type": "PARTICIPANT",
			}
		}
	}
	return jsonObject{"current_config": voters}
}

// connectionStats returns the statistics of each open client connection, for the command
// "connections" of ZooKeeper's AdminServer.
func (s portStatus) connectionStats() []jsonObject {
	all := []jsonObject{}
	if s.hidesConnections {
		return all
	}
	s.forEachConnection(func(c *connection) {
		f := &c.stats
		all = append(all, jsonObject{
			"remote_socket_address": c.socket.RemoteAddr().String(), "session_id": c.session, "session_timeout": c.timeout,
			"outstanding_requests": len(c.pending), "packets_received": f.received, "packets_sent": f.sent, "last_zxid": f.lastZxid,
			"min_latency": f.shortest.Milliseconds(), "avg_latency": f.average(), "max_latency": f.longest.Milliseconds(),
		})
	})
	return all
}

// publicCommands lists the AdminServer commands that need no login, because they change nothing and
// show no paths or sessions. None may list those on the way either, which would keep the node busy.
var publicCommands = []string{"ruok", "is_read_only", "leader", "zabstate", "monitor", "server_stats", "stats", "configuration", "dirs", "watch_summary", "voting_view"}

// IsPublicCommand reports whether a URL path names a command of ZooKeeper's AdminServer that needs
// no login, or the list of all commands.
func IsPublicCommand(path string) bool {
	name, ok := strings.CutPrefix(path, "/commands/")
	return isCommandList(path) || ok && slices.Contains(publicCommands, cmp.Or(aliases[name], name))
}

// isCommandList reports whether a URL path is that of the page that lists the commands. Some health
// checks request it.
func isCommandList(path string) bool { return path == "/commands" || path == "/commands/" }

// Commands returns a handler that answers GET /commands/NAME as ZooKeeper's AdminServer does, in
// JSON. A response lists the client connections only if isAuthorized accepts the request.
func (p *Port) Commands(isAuthorized func(*http.Request) bool) http.Handler {
	// A request outlives its connection, so no limit keeps an unauthenticated client from having thousands of them.
	publicAnswers := map[string]*metric.Coalescer[commandAnswer]{}
	for _, name := range publicCommands {
		publicAnswers[name] = new(metric.Coalescer[commandAnswer])
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isCommandList(r.URL.Path) {
			w.Header().Set("Content-Type", "text/html")
			for _, name := range slices.Sorted(maps.Keys(commands)) {
				fmt.Fprintf(w, "<a href=\"/commands/%[1]s\">%[1]s</a><br/>\n", name)
			}
			return
		}
		name := strings.TrimPrefix(r.URL.Path, "/commands/")
		name = cmp.Or(aliases[name], name)
		execute := func() commandAnswer { return p.executeCommand(name, isAuthorized(r)) }
		var answer commandAnswer
		if shared := publicAnswers[name]; shared != nil && !isAuthorized(r) {
			answer = shared.Get(execute)
		} else {
			answer = execute()
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(answer.code)
		json.NewEncoder(w).Encode(answer.fields) // The caller may have disconnected.
	})
}

// commandAnswer is the HTTP status and the body of the response to a command of the AdminServer.
type commandAnswer struct {
	code   int
	fields jsonObject
}

// executeCommand executes the AdminServer's command with the given full name.
func (p *Port) executeCommand(name string, showsConnections bool) commandAnswer {
	fields := jsonObject{"command": name, "error": nil}
	report, isKnown := commands[name]
	if !isKnown {
		fields["error"] = "the commands are " + strings.Join(slices.Sorted(maps.Keys(commands)), ", ")
		return commandAnswer{http.StatusNotFound, fields}
	}
	q := p.status()
	q.hidesConnections = !showsConnections
	if q.Role != "" || name == "ruok" {
		reported := report(q)
		if !*q.isIncomplete {
			maps.Copy(fields, reported)
			return commandAnswer{http.StatusOK, fields}
		}
	}
	fields["error"] = strings.TrimSpace(notServing)
	return commandAnswer{http.StatusServiceUnavailable, fields}
}
