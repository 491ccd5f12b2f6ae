// The parts that node.c is built from.
#ifndef NODE_H
#define NODE_H

#include <stdint.h>

// json.c: just enough JSON for well-formed messages. A value stays in its JSON form, so a string
// includes its quotes.

// Json is passed by value, so that nothing has to be freed. Its size limits that of a message.
typedef struct {
	char text[1024];
} Json;

[[gnu::format(printf, 1, 2)]] Json json_format(const char *format, ...);
// json_field returns a field of an object, or null.
Json json_field(Json object, const char *name);
// json_first returns the first element of an array.
Json json_first(Json array);
int64_t json_integer(Json number);
bool json_equal(Json a, Json b);
bool json_is_string(Json value, const char *string);
// require ends the program with a message unless the condition holds.
void require(bool condition, const char *message);

// input.c: waits for standard input and a timer at once.

#define NO_TIMER INT64_MAX

typedef enum { EVENT_MESSAGE, EVENT_TIMER, EVENT_END } Event;

// now_ms returns the time of the monotonic clock.
int64_t now_ms();
// input_wait returns the next event. A due timer comes first, so that messages cannot starve it.
Event input_wait(int64_t timer_ms, Json *message);

// store.c: the state machine, a key-value store that executes each request at most once.

// store_apply returns the reply to a request, which it executes unless it is a duplicate.
Json store_apply(Json client, Json request);

#endif
