#include <errno.h>
#include <poll.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "node.h"

// This buffer replaces that of stdio, which would hide lines from poll.
static char buffer[sizeof(Json)];
static size_t buffered;

int64_t now_ms() {
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

// take_line removes the first line from the buffer, and returns false if that is incomplete.
static bool take_line(Json *line) {
	char *end = memchr(buffer, '\n', buffered);
	if (end == nullptr) {
		require(buffered < sizeof buffer, "a message is too long; enlarge Json in node.h");
		return false;
	}
	*line = json_format("%.*s", (int)(end - buffer), buffer);
	buffered -= end + 1 - buffer;
	memmove(buffer, end + 1, buffered);
	return true;
}

Event input_wait(int64_t timer_ms, Json *message) {
	for (;;) {
		int64_t now = now_ms();
		if (timer_ms <= now) {
			return EVENT_TIMER;
		}
		if (take_line(message)) {
			return EVENT_MESSAGE;
		}
		struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
		int ready = poll(&input, 1, timer_ms == NO_TIMER ? -1 : (int)(timer_ms - now));
		require(ready >= 0 || errno == EINTR, "cannot poll standard input");
		if (ready > 0) {
			ssize_t length = read(STDIN_FILENO, buffer + buffered, sizeof buffer - buffered);
			require(length >= 0, "cannot read standard input");
			if (length == 0) {
				return EVENT_END;
			}
			buffered += length;
		}
	}
}
