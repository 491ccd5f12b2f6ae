package zkport

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// fields are those of a JSON object.
type fields = map[string]any

// commands are those of ZooKeeper's AdminServer, with its names and fields. Its snapshot and
// restore are /backup here.
var commands = map[string]func(inquiry) fields{
	"ruok":         func(inquiry) fields { return nil },
	"is_read_only": func(q inquiry) fields { return fields{"read_only": q.Role == "read-only"} },
	"leader":       func(q inquiry) fields { return fields{"is_leader": q.Role == "leader", "leader_id": q.Leader} },
	"monitor": func(q inquiry) fields {
		all := fields{"version": Version, "server_state": q.Role}
		q.monitor(func(name string, value float64) { all[name] = value })
		return all
	},
	"server_stats": inquiry.serverStats,
	"connections":  func(q inquiry) fields { return fields{"connections": q.connectionStats()} },
	"stats": func(q inquiry) fields {
		all := q.serverStats()
		all["connections"] = q.connectionStats()
		return all
	},
	"stat_reset":            func(q inquiry) fields { q.stats.reset(); return nil },
	"connection_stat_reset": func(q inquiry) fields { q.resetConnections(); return nil },
	"configuration":         func(q inquiry) fields { return settings(q.config.Settings) },
	"environment":           func(inquiry) fields { return settings(environment()) },
	"dump":                  func(q inquiry) fields { return fields{"session_id_to_ephemeral_paths": q.lists().Ephemerals} },
	"watches":               func(q inquiry) fields { return fields{"session_id_to_watched_paths": q.lists().Watched} },
	"watches_by_path":       func(q inquiry) fields { return fields{"path_to_session_ids": q.lists().Watchers} },
	"dirs": func(q inquiry) fields {
		return fields{"datadir_size": sizeOf(q.config.Data), "logdir_size": sizeOf(cmp.Or(q.config.DataLog, q.config.Data))}
	},
	"watch_summary": func(q inquiry) fields {
		l := q.lists()
		return fields{"num_connections": len(l.Watched), "num_paths": len(l.Watchers), "num_total_watches": q.Watches}
	},
}

// aliases are the four-letter words that stand for commands.
var aliases = map[string]string{
	"conf": "configuration", "config": "configuration", "cons": "connections", "crst": "connection_stat_reset", "env": "environment",
	"envi": "environment", "isro": "is_read_only", "lead": "leader", "mntr": "monitor", "srst": "stat_reset", "srvr": "server_stats",
	"stat": "stats", "wchc": "watches", "wchp": "watches_by_path", "wchs": "watch_summary",
}

var capital = regexp.MustCompile(`[A-Z]`)

// settings returns lines of name=value as fields.
func settings(lines string) fields {
	all := fields{}
	for line := range strings.Lines(lines) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		name = strings.ToLower(capital.ReplaceAllString(name, "_$0")) // tickTime is tick_time here
		if number, err := strconv.Atoi(value); err == nil {
			all[name] = number
		} else {
			all[name] = value
		}
	}
	return all
}

func (q inquiry) serverStats() fields {
	f := q.stats.now()
	return fields{"version": Version, "read_only": q.Role == "read-only", "node_count": q.Nodes, "server_stats": fields{
		"packets_sent": f.sent, "packets_received": f.received, "server_state": q.Role, "last_processed_zxid": q.Zxid,
		"min_latency": f.shortest.Milliseconds(), "avg_latency": f.average(), "max_latency": f.longest.Milliseconds(),
		"outstanding_requests": q.outstanding(), "num_alive_client_connections": len(q.connections()),
	}}
}

func (p *Port) connectionStats() []fields {
	all := []fields{}
	p.each(func(c *connection) {
		f := &c.figures
		all = append(all, fields{
			"remote_socket_address": c.socket.RemoteAddr().String(), "session_id": c.session, "session_timeout": c.timeout,
			"outstanding_requests": len(c.under), "packets_received": f.received, "packets_sent": f.sent, "last_zxid": f.lastZxid,
			"min_latency": f.shortest.Milliseconds(), "avg_latency": f.average(), "max_latency": f.longest.Milliseconds(),
		})
	})
	return all
}

// publicCommands show health and metrics, but no paths or sessions, and change nothing.
var publicCommands = []string{"ruok", "is_read_only", "leader", "monitor", "server_stats", "stats", "configuration", "dirs", "watch_summary"}

// IsPublicCommand reports whether a path is that of a command which needs no login.
func IsPublicCommand(path string) bool {
	name, ok := strings.CutPrefix(path, "/commands/")
	return ok && slices.Contains(publicCommands, cmp.Or(aliases[name], name))
}

// Commands answers GET /commands/NAME as ZooKeeper's AdminServer does, in JSON. The command stats
// lists the connections only if the request is authorized.
func (p *Port) Commands(isAuthorized func(*http.Request) bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimPrefix(r.URL.Path, "/commands/")
		name = cmp.Or(aliases[name], name)
		answer, code := fields{"command": name, "error": nil}, http.StatusOK
		if tell, known := commands[name]; !known {
			code, answer["error"] = http.StatusNotFound, "the commands are "+strings.Join(slices.Sorted(maps.Keys(commands)), ", ")
		} else if q := p.inquire(); q.Role == "" && name != "ruok" {
			code, answer["error"] = http.StatusServiceUnavailable, strings.TrimSpace(notServing)
		} else {
			maps.Copy(answer, tell(q))
		}
		if _, listed := answer["connections"]; listed && !isAuthorized(r) {
			answer["connections"] = []fields{}
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		json.NewEncoder(w).Encode(answer) // who asked may be gone
	})
}
