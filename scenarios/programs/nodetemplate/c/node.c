// A key-value store for Maelstrom's workload lin-kv.
//
// It has no replication and no disk. Every node forwards its clients' requests to the first node,
// the primary, which alone has the data. Your protocol or library replaces this file: it gets
// messages in on_message and time in on_timer, and passes committed requests to store_apply.

#include <stdio.h>
#include <stdlib.h>

#include "node.h"

enum { RETRY_INTERVAL_MS = 100 };

// Client holds the latest request of a client. One that sends a new request has given up the last.
typedef struct Client {
	struct Client *next;
	Json name;
	Json request;
	int64_t retry_at; // It is NO_TIMER once the primary has answered.
} Client;

static Json self, primary;
static Client *clients;

static void send_message(Json dest, Json body) {
	printf("{\"src\":%s,\"dest\":%s,\"body\":%s}\n", self.text, dest.text, body.text);
	fflush(stdout); // Only a terminal is flushed after each line.
}

// find_client returns the client with a name, and adds it if it is new.
static Client *find_client(Json name) {
	for (Client *client = clients; client != nullptr; client = client->next) {
		if (json_equal(client->name, name)) {
			return client;
		}
	}
	Client *client = malloc(sizeof *client);
	require(client != nullptr, "out of memory");
	*client = (Client){.next = clients, .name = name, .retry_at = NO_TIMER};
	clients = client;
	return client;
}

static void forward(Client *client) {
	send_message(primary, json_format("{\"type\":\"forward\",\"client\":%s,\"request\":%s}",
		client->name.text, client->request.text));
	client->retry_at = now_ms() + RETRY_INTERVAL_MS;
}

static void on_request(Json name, Json request) {
	if (json_equal(self, primary)) {
		send_message(name, store_apply(name, request));
		return;
	}
	Client *client = find_client(name);
	client->request = request;
	forward(client);
}

static void on_reply(Client *client, Json reply) {
	if (client->retry_at == NO_TIMER) {
		return;
	}
	// A late reply to an earlier request must not end the retries of this one.
	if (json_equal(json_field(client->request, "msg_id"), json_field(reply, "in_reply_to"))) {
		client->retry_at = NO_TIMER;
		send_message(client->name, reply);
	}
}

static void on_message(Json src, Json body) {
	Json type = json_field(body, "type");
	if (json_is_string(type, "init")) {
		self = json_field(body, "node_id");
		primary = json_first(json_field(body, "node_ids"));
		Json msg_id = json_field(body, "msg_id");
		send_message(src, json_format("{\"type\":\"init_ok\",\"in_reply_to\":%s}", msg_id.text));
	} else if (json_is_string(type, "read") || json_is_string(type, "write") ||
			json_is_string(type, "cas")) {
		on_request(src, body);
	} else if (json_is_string(type, "forward")) {
		Json client = json_field(body, "client");
		Json reply = store_apply(client, json_field(body, "request"));
		send_message(src, json_format("{\"type\":\"forward_ok\",\"client\":%s,\"reply\":%s}",
			client.text, reply.text));
	} else if (json_is_string(type, "forward_ok")) {
		on_reply(find_client(json_field(body, "client")), json_field(body, "reply"));
	} else {
		fprintf(stderr, "unknown message from %s: %s\n", src.text, body.text);
	}
}

static int64_t next_timer() {
	int64_t earliest = NO_TIMER;
	for (Client *client = clients; client != nullptr; client = client->next) {
		if (client->retry_at < earliest) {
			earliest = client->retry_at;
		}
	}
	return earliest;
}

static void on_timer(int64_t now) {
	for (Client *client = clients; client != nullptr; client = client->next) {
		if (client->retry_at <= now) {
			forward(client);
		}
	}
}

int main() {
	for (;;) {
		Json message;
		switch (input_wait(next_timer(), &message)) {
		case EVENT_MESSAGE:
			on_message(json_field(message, "src"), json_field(message, "body"));
			break;
		case EVENT_TIMER:
			on_timer(now_ms());
			break;
		case EVENT_END:
			return 0;
		}
	}
}
