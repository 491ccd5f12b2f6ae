//! A key-value store for Maelstrom's workload lin-kv.
//!
//! It has no replication and no disk. Every node forwards its clients' requests to the first
//! node, the primary, which alone has the data. Your protocol or library replaces `Node`: it gets
//! messages in `on_message` and time in `on_timer`, and applies committed requests to the `Store`.

mod input;
mod store;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use input::{Event, Input};
use store::Store;

const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A request that the primary has not answered yet.
struct Pending {
    request: Value,
    retry_at: Instant,
}

#[derive(Default)]
struct Node {
    name: String,
    primary: String,
    /// The latest request of each client. A client that sends a new one has given up the last.
    pending: BTreeMap<String, Pending>,
    store: Store,
}

impl Node {
    fn send(&self, dest: &str, body: Value) {
        println!("{}", json!({"src": self.name, "dest": dest, "body": body}));
    }

    fn on_message(&mut self, src: &str, body: &Value) {
        match string(body, "type") {
            "init" => {
                self.name = string(body, "node_id").into();
                self.primary = body["node_ids"][0].as_str().expect("no nodes").into();
                let reply = json!({"type": "init_ok", "in_reply_to": body["msg_id"]});
                self.send(src, reply);
            }
            "read" | "write" | "cas" => self.on_request(src, body),
            "forward" => {
                let client = string(body, "client");
                let reply = self.store.apply(client, &body["request"]);
                let answer = json!({"type": "forward_ok", "client": client, "reply": reply});
                self.send(src, answer);
            }
            "forward_ok" => self.on_reply(string(body, "client"), &body["reply"]),
            _ => eprintln!("unknown message from {src}: {body}"),
        }
    }

    fn on_request(&mut self, client: &str, request: &Value) {
        if self.name == self.primary {
            let reply = self.store.apply(client, request);
            self.send(client, reply);
            return;
        }
        self.forward(client, request.clone());
    }

    fn forward(&mut self, client: &str, request: Value) {
        let body = json!({"type": "forward", "client": client, "request": request});
        self.send(&self.primary, body);
        let retry_at = Instant::now() + RETRY_INTERVAL;
        let pending = Pending { request, retry_at };
        self.pending.insert(client.into(), pending);
    }

    fn on_reply(&mut self, client: &str, reply: &Value) {
        let Some(pending) = self.pending.get(client) else {
            return;
        };
        // A late reply to an earlier request must not end the retries of this one.
        if pending.request["msg_id"] == reply["in_reply_to"] {
            self.pending.remove(client);
            self.send(client, reply.clone());
        }
    }

    fn next_timer(&self) -> Option<Instant> {
        self.pending.values().map(|p| p.retry_at).min()
    }

    fn on_timer(&mut self, now: Instant) {
        for (client, pending) in std::mem::take(&mut self.pending) {
            if pending.retry_at <= now {
                self.forward(&client, pending.request);
            } else {
                self.pending.insert(client, pending);
            }
        }
    }
}

/// Returns a field that must be a string.
fn string<'a>(object: &'a Value, field: &str) -> &'a str {
    object[field]
        .as_str()
        .unwrap_or_else(|| panic!("{object} has no string {field}"))
}

fn main() {
    let mut node = Node::default();
    let mut input = Input::default();
    loop {
        match input.wait(node.next_timer()) {
            Event::Message(message) => node.on_message(string(&message, "src"), &message["body"]),
            Event::Timer => node.on_timer(Instant::now()),
            Event::End => return,
        }
    }
}
