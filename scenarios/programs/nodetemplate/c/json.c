#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node.h"

void require(bool condition, const char *message) {
	if (!condition) {
		fprintf(stderr, "%s\n", message);
		exit(1);
	}
}

Json json_format(const char *format, ...) {
	Json json;
	va_list arguments;
	va_start(arguments, format);
	size_t length = vsnprintf(json.text, sizeof json.text, format, arguments);
	va_end(arguments);
	require(length < sizeof json.text, "a message is too long; enlarge Json in node.h");
	return json;
}

// next_value returns the name or value at *position, and moves past it.
static Json next_value(const char **position) {
	const char *start = *position + strspn(*position, ",: \t\r");
	const char *end = start;
	bool in_string = false;
	for (int depth = 0; *end; end++) {
		if (in_string && *end == '\\' && end[1]) {
			end++;
		} else if (*end == '"') {
			in_string = !in_string;
		} else if (in_string) {
			continue;
		} else if (depth == 0 && strchr(",:]} \t\r", *end)) {
			break;
		} else if (*end == '{' || *end == '[') {
			depth++;
		} else if (*end == '}' || *end == ']') {
			depth--;
		}
	}
	*position = end;
	return json_format("%.*s", (int)(end - start), start);
}

Json json_field(Json object, const char *name) {
	const char *position = strchr(object.text, '{');
	require(position != nullptr, "expected a JSON object");
	position++;
	for (Json key = next_value(&position); key.text[0]; key = next_value(&position)) {
		Json value = next_value(&position);
		if (json_is_string(key, name)) {
			return value;
		}
	}
	return json_format("null");
}

Json json_first(Json array) {
	require(array.text[0] == '[', "expected a JSON array");
	const char *position = array.text + 1;
	return next_value(&position);
}

int64_t json_integer(Json number) {
	return strtoll(number.text, nullptr, 10);
}

bool json_equal(Json a, Json b) {
	return strcmp(a.text, b.text) == 0;
}

bool json_is_string(Json value, const char *string) {
	return json_equal(value, json_format("\"%s\"", string));
}
