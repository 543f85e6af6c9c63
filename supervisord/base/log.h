/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log - structured logging: one line per event, a fixed message followed by fields.
 *
 * Output goes to the journal, with its fields, if stderr is a journal stream, and otherwise to
 * stderr as plain lines. Logging never blocks: if stderr is full, lines are dropped and counted.
 * Modules without I/O never log, and neither do the other modules in base/.
 */
#ifndef BASE_LOG_H
#define BASE_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "base/event_id.h"
#include "base/monotime.h"

enum log_level {
    LOG_LEVEL_ERR = 3,
    LOG_LEVEL_WARNING = 4,
    LOG_LEVEL_INFO = 6,
    LOG_LEVEL_DEBUG = 7,
};

/*
 * Initializes logging. Call it first, while still root. `program` appears in each line and must
 * stay valid until the process exits. The function also ignores SIGPIPE; a child restores the
 * default with loop_reset_signals().
 */
void log_open(const char *program, enum log_level max_level);
void log_set_level(enum log_level max_level);
bool log_is_stderr_journal(void);

/* Logs to the journal even if stderr is a terminal. Returns false if the host has no journal. */
bool log_use_journal(void);

/* For a child that has closed the log's descriptor, whose number another file may get. */
void log_use_stderr(void);

/*
 * log_set_node() adds the field REGHA_NODE to each journal entry. The name is truncated to
 * LOG_NODE_BYTES, and an empty name omits the field.
 */
#define LOG_NODE_BYTES 32
void log_set_node(const char *name);

/* Parses "err", "warning", "info" or "debug". Returns 0 or -EINVAL. */
int log_level_parse(const char *text, enum log_level *ret_level);

/*
 * Logs one event.
 * - `message` identifies the kind of event and determines its MESSAGE_ID, so it must be constant. A
 *   reworded message keeps its ID with LOG_ID() (event_id.h).
 * - `fields` is a printf format for "name=value name=\"two words\"" pairs, or "". In the journal
 *   each pair becomes a field REGHA_NAME. Pass untrusted text through log_quote().
 */
__attribute__((format(printf, 3, 4))) void log_write(enum log_level level, const char *message,
                                                     const char *fields, ...);

#define log_err(message, ...)     log_write(LOG_LEVEL_ERR, message, __VA_ARGS__)
#define log_warning(message, ...) log_write(LOG_LEVEL_WARNING, message, __VA_ARGS__)
#define log_info(message, ...)    log_write(LOG_LEVEL_INFO, message, __VA_ARGS__)
#define log_debug(message, ...)   log_write(LOG_LEVEL_DEBUG, message, __VA_ARGS__)

/*
 * Copies `text` with control bytes, quotes and non-ASCII bytes escaped, truncated to the buffer.
 * Returns `quoted`.
 */
const char *log_quote(const char *text, char *quoted, size_t size_bytes);

/* Returns the number of lines dropped because stderr was full. */
uint64_t log_dropped_count(void);

/* Rate limiter that allows one line per `interval_ns`. */
struct log_limit {
    struct monotime next_allowed_at;
    uint64_t suppressed_count;
};

/*
 * Returns true if the rate limit allows a line now. In that case `*ret_suppressed` is the number of
 * lines suppressed since the previous allowed line.
 */
bool log_limit_allows(struct log_limit *limit, int64_t interval_ns, struct monotime now,
                      uint64_t *ret_suppressed);

/*
 * Like log_write(), but limited to one line per `interval_ns`, and with the field "suppressed".
 * `fields` must be a string literal with at least one conversion.
 */
#define log_limited(level, limit, interval_ns, now, message, fields, ...)                          \
    do {                                                                                           \
        uint64_t suppressed_lines;                                                                 \
        if (log_limit_allows(limit, interval_ns, now, &suppressed_lines))                          \
            log_write(level, message, fields " suppressed=%llu", __VA_ARGS__,                      \
                      (unsigned long long)suppressed_lines);                                       \
    } while (0)

#endif
