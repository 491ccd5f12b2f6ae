package zookeeper

import (
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols/zookeeper"
)

// command reports names and values. Status is nil if the node is not serving.
type command func(p *Port, status *zookeeper.Status, tell func(name string, value any))

// commands are those of ZooKeeper's AdminServer, with its names and fields. Its snapshot and
// restore are /backup here.
var commands = map[string]command{
	"ruok": func(*Port, *zookeeper.Status, func(string, any)) {},
	"is_read_only": func(_ *Port, s *zookeeper.Status, tell func(string, any)) {
		tell("read_only", s.Role == "read-only")
	},
	"leader": func(_ *Port, s *zookeeper.Status, tell func(string, any)) {
		tell("is_leader", s.Role == "leader")
		tell("leader_id", s.Leader)
	},
	"monitor": func(p *Port, s *zookeeper.Status, tell func(string, any)) {
		tell("version", Version)
		tell("server_state", s.Role)
		p.monitor(func(name string, value float64) { tell(name, value) })
	},
	"server_stats": (*Port).serverStats,
	"connections":  (*Port).connectionStats,
	"stats": func(p *Port, s *zookeeper.Status, tell func(string, any)) {
		p.serverStats(s, tell)
		p.connectionStats(s, tell)
	},
	"stat_reset":            func(p *Port, _ *zookeeper.Status, _ func(string, any)) { p.stats.reset() },
	"connection_stat_reset": func(p *Port, _ *zookeeper.Status, _ func(string, any)) { p.resetConnections() },
	"configuration": func(p *Port, _ *zookeeper.Status, tell func(string, any)) {
		for name, value := range settings(p.config.Settings) {
			name = strings.ToLower(capital.ReplaceAllString(name, "_$0")) // tickTime is tick_time here
			if number, err := strconv.Atoi(value); err == nil {
				tell(name, number)
			} else {
				tell(name, value)
			}
		}
	},
	"environment": func(_ *Port, _ *zookeeper.Status, tell func(string, any)) {
		for name, value := range settings(environment()) {
			tell(name, value)
		}
	},
	"dump": func(p *Port, _ *zookeeper.Status, tell func(string, any)) {
		ephemerals := map[int64][]string{}
		for _, session := range p.sessions() {
			if len(session.Ephemerals) > 0 {
				ephemerals[session.ID] = session.Ephemerals
			}
		}
		tell("session_id_to_ephemeral_paths", ephemerals)
	},
	"watches": func(p *Port, _ *zookeeper.Status, tell func(string, any)) {
		paths := map[int64][]string{}
		for _, w := range p.watches() {
			paths[w.Session] = append(paths[w.Session], w.Path)
		}
		tell("session_id_to_watched_paths", paths)
	},
	"watches_by_path": func(p *Port, _ *zookeeper.Status, tell func(string, any)) {
		sessions := map[string][]int64{}
		for _, w := range p.watches() {
			sessions[w.Path] = append(sessions[w.Path], w.Session)
		}
		tell("path_to_session_ids", sessions)
	},
	"dirs": func(p *Port, _ *zookeeper.Status, tell func(string, any)) {
		size := sizeOf(p.config.Data)
		tell("datadir_size", size)
		tell("logdir_size", size)
	},
	"watch_summary": func(p *Port, _ *zookeeper.Status, tell func(string, any)) {
		connections, paths, watches := p.watched()
		tell("num_connections", connections)
		tell("num_paths", paths)
		tell("num_total_watches", watches)
	},
}

// aliases are the four-letter words that stand for commands.
var aliases = map[string]string{
	"conf": "configuration", "config": "configuration", "cons": "connections", "crst": "connection_stat_reset", "env": "environment",
	"envi": "environment", "isro": "is_read_only", "lead": "leader", "mntr": "monitor", "srst": "stat_reset", "srvr": "server_stats",
	"stat": "stats", "wchc": "watches", "wchp": "watches_by_path", "wchs": "watch_summary",
}

var capital = regexp.MustCompile(`[A-Z]`)

// settings returns the names and values of lines of name=value.
func settings(lines string) map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(lines) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		all[name] = value
	}
	return all
}

func (p *Port) serverStats(s *zookeeper.Status, tell func(string, any)) {
	tell("version", Version)
	tell("read_only", s.Role == "read-only")
	tell("node_count", s.Nodes)
	f := p.stats.now()
	tell("server_stats", map[string]any{
		"packets_sent": f.sent, "packets_received": f.received, "server_state": s.Role, "last_processed_zxid": s.Zxid,
		"min_latency": f.shortest.Milliseconds(), "avg_latency": f.average(), "max_latency": f.longest.Milliseconds(),
		"outstanding_requests": p.outstanding(), "num_alive_client_connections": len(p.connections()),
	})
}

func (p *Port) connectionStats(_ *zookeeper.Status, tell func(string, any)) {
	all := []map[string]any{}
	for _, c := range p.connections() {
		c.mu.Lock()
		f := &c.figures
		all = append(all, map[string]any{
			"remote_socket_address": c.socket.RemoteAddr().String(), "session_id": c.session, "session_timeout": c.timeout,
			"outstanding_requests": len(c.under), "packets_received": f.received, "packets_sent": f.sent, "last_zxid": f.lastZxid,
			"min_latency": f.shortest.Milliseconds(), "avg_latency": f.average(), "max_latency": f.longest.Milliseconds(),
		})
		c.mu.Unlock()
	}
	tell("connections", all)
}

// Commands answers GET /commands/NAME as ZooKeeper's AdminServer does, in JSON.
func (p *Port) Commands() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimPrefix(r.URL.Path, "/commands/")
		if long, ok := aliases[name]; ok {
			name = long
		}
		answer := map[string]any{"command": name, "error": nil}
		code := http.StatusOK
		if tell, known := commands[name]; !known {
			code, answer["error"] = http.StatusNotFound, "the commands are "+strings.Join(slices.Sorted(maps.Keys(commands)), ", ")
		} else if status := p.status(); status == nil && name != "ruok" {
			code, answer["error"] = http.StatusServiceUnavailable, strings.TrimSpace(notServing)
		} else {
			tell(p, status, func(name string, value any) { answer[name] = value })
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		json.NewEncoder(w).Encode(answer) // who asked may be gone
	})
}
