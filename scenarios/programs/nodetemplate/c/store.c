#include <stdlib.h>

#include "node.h"

// These are Maelstrom's error codes.
enum { TIMEOUT = 0, KEY_DOES_NOT_EXIST = 20, PRECONDITION_FAILED = 22 };

// Entry is an element of a map, which is a linked list.
typedef struct Entry {
	struct Entry *next;
	Json key;
	Json value;
} Entry;

static Entry *values;
// sessions holds the latest reply to each client. One suffices, because a client waits for one
// reply at a time, and its msg_id grows.
static Entry *sessions;

static Entry *find(Entry *map, Json key) {
	while (map != nullptr && !json_equal(map->key, key)) {
		map = map->next;
	}
	return map;
}

static void put(Entry **map, Json key, Json value) {
	Entry *entry = find(*map, key);
	if (entry == nullptr) {
		entry = malloc(sizeof *entry);
		require(entry != nullptr, "out of memory");
		*entry = (Entry){.next = *map, .key = key};
		*map = entry;
	}
	entry->value = value;
}

static Json error_reply(Json msg_id, int code) {
	return json_format("{\"type\":\"error\",\"in_reply_to\":%s,\"code\":%d}", msg_id.text, code);
}

static Json execute(Json request) {
	Json type = json_field(request, "type");
	Json msg_id = json_field(request, "msg_id");
	Json key = json_field(request, "key");
	if (json_is_string(type, "write")) {
		put(&values, key, json_field(request, "value"));
		return json_format("{\"type\":\"write_ok\",\"in_reply_to\":%s}", msg_id.text);
	}
	Entry *entry = find(values, key);
	if (entry == nullptr) {
		return error_reply(msg_id, KEY_DOES_NOT_EXIST);
	}
	if (json_is_string(type, "read")) {
		return json_format("{\"type\":\"read_ok\",\"in_reply_to\":%s,\"value\":%s}",
			msg_id.text, entry->value.text);
	}
	if (!json_equal(entry->value, json_field(request, "from"))) {
		return error_reply(msg_id, PRECONDITION_FAILED);
	}
	entry->value = json_field(request, "to");
	return json_format("{\"type\":\"cas_ok\",\"in_reply_to\":%s}", msg_id.text);
}

Json store_apply(Json client, Json request) {
	Json msg_id = json_field(request, "msg_id");
	Entry *session = find(sessions, client);
	if (session != nullptr) {
		int64_t latest = json_integer(json_field(session->value, "in_reply_to"));
		if (json_integer(msg_id) == latest) {
			return session->value;
		}
		if (json_integer(msg_id) < latest) {
			// The outcome is forgotten, but the node that forwards it needs a reply to stop.
			return error_reply(msg_id, TIMEOUT);
		}
	}
	Json reply = execute(request);
	put(&sessions, client, reply);
	return reply;
}
