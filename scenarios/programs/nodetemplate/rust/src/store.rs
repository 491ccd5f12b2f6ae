//! The state machine: a key-value store that executes each request at most once.

use std::collections::BTreeMap;

use serde_json::{Value, json};

// These are Maelstrom's error codes.
const TIMEOUT: u32 = 0;
const KEY_DOES_NOT_EXIST: u32 = 20;
const PRECONDITION_FAILED: u32 = 22;

/// The latest request of a client. One suffices, because a client waits for one reply at a time,
/// and its msg_id grows.
#[derive(Default)]
struct Session {
    msg_id: u64,
    reply: Value,
}

#[derive(Default)]
pub struct Store {
    /// The keys are JSON texts.
    values: BTreeMap<String, Value>,
    sessions: BTreeMap<String, Session>,
}

impl Store {
    /// Returns the reply to a request, which it executes unless it is a duplicate.
    pub fn apply(&mut self, client: &str, request: &Value) -> Value {
        let msg_id = request["msg_id"].as_u64().expect("no msg_id");
        if let Some(session) = self.sessions.get(client) {
            if msg_id == session.msg_id {
                return session.reply.clone();
            }
            if msg_id < session.msg_id {
                // The outcome is forgotten, but the node that forwards it needs a reply to stop.
                return json!({"type": "error", "code": TIMEOUT, "in_reply_to": msg_id});
            }
        }
        let mut reply = self.execute(request);
        reply["in_reply_to"] = msg_id.into();
        let session = self.sessions.entry(client.into()).or_default();
        session.msg_id = msg_id;
        session.reply = reply.clone();
        reply
    }

    fn execute(&mut self, request: &Value) -> Value {
        let key = request["key"].to_string();
        if request["type"] == "write" {
            self.values.insert(key, request["value"].clone());
            return json!({"type": "write_ok"});
        }
        let Some(value) = self.values.get_mut(&key) else {
            return json!({"type": "error", "code": KEY_DOES_NOT_EXIST});
        };
        if request["type"] == "read" {
            return json!({"type": "read_ok", "value": value});
        }
        if *value != request["from"] {
            return json!({"type": "error", "code": PRECONDITION_FAILED});
        }
        *value = request["to"].clone();
        json!({"type": "cas_ok"})
    }
}
