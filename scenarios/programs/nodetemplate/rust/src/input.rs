//! Waits for standard input and a timer at once. WASI has no threads, so this needs poll.

use std::io::{Error, ErrorKind};
use std::time::Instant;

use serde_json::Value;

pub enum Event {
    Message(Value),
    Timer,
    End,
}

/// Standard input. It replaces `std::io::stdin`, whose buffer would hide lines from poll.
#[derive(Default)]
pub struct Input {
    buffer: Vec<u8>,
}

impl Input {
    /// Returns the next event. A due timer comes first, so that messages cannot starve it.
    pub fn wait(&mut self, timer: Option<Instant>) -> Event {
        loop {
            let now = Instant::now();
            if timer.is_some_and(|at| at <= now) {
                return Event::Timer;
            }
            if let Some(end) = self.buffer.iter().position(|&byte| byte == b'\n') {
                let line: Vec<u8> = self.buffer.drain(..=end).collect();
                return Event::Message(serde_json::from_slice(&line).expect("invalid JSON"));
            }
            // Round up, or the loop would spin during the last millisecond.
            let timeout_ms =
                timer.map_or(-1, |at| (at - now).as_nanos().div_ceil(1_000_000) as i32);
            if is_readable(timeout_ms) && self.read() == 0 {
                return Event::End;
            }
        }
    }

    /// Appends what has arrived to the buffer, and returns its length.
    fn read(&mut self) -> usize {
        let mut chunk = [0u8; 4096];
        // SAFETY: The pointer and the length describe `chunk`.
        let length = unsafe { libc::read(0, chunk.as_mut_ptr().cast(), chunk.len()) };
        assert!(length >= 0, "read: {}", Error::last_os_error());
        self.buffer.extend(&chunk[..length as usize]);
        length as usize
    }
}

/// Waits until standard input is readable, or for the timeout unless that is -1.
fn is_readable(timeout_ms: i32) -> bool {
    let mut stdin = libc::pollfd {
        fd: 0,
        events: libc::POLLIN,
        revents: 0,
    };
    // SAFETY: The pointer refers to one valid pollfd.
    let ready = unsafe { libc::poll(&mut stdin, 1, timeout_ms) };
    if ready < 0 {
        let error = Error::last_os_error();
        assert!(error.kind() == ErrorKind::Interrupted, "poll: {error}");
    }
    ready > 0
}
