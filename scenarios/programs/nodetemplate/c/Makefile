# With the wasi-sdk, run: make WASI_CC=PATH/TO/WASI-SDK/bin/clang
# Debian 12 has the C library only under the target's deprecated name.
WASI_CC = clang-22 --target=wasm32-wasi -Wno-deprecated
CFLAGS = -std=c23 -D_POSIX_C_SOURCE=200809L -O2 -Wall -Wextra
# The default stack of 64 KiB is too small for values of type Json. Coming first in memory, it
# traps when it overflows, and does not overwrite the static data.
WASI_LDFLAGS = -Wl,--stack-first,-z,stack-size=1048576
SOURCES = node.c input.c json.c store.c

node.wasm: $(SOURCES) node.h
	$(WASI_CC) $(CFLAGS) $(WASI_LDFLAGS) -o $@ $(SOURCES)

node: $(SOURCES) node.h
	$(CC) $(CFLAGS) -o $@ $(SOURCES)
