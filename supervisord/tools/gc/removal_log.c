/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal_log.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/log.h"
#include "base/macro.h"

#define LOG_FILE_KEY "regha/gc-removed"
/* The oldest lines of earlier runs are dropped to keep the file within this size. */
#define HISTORY_BYTES_MAX ((size_t)4 * 1024 * 1024)

static int handle_file_content(void *owner, const char *bytes, size_t length)
{
    struct gc_removal_log *log = owner;
    /* Only complete lines of text are kept, in case the file is damaged. */
    const char *last_newline = memrchr(bytes, '\n', strnlen(bytes, length));

    if (last_newline)
        log->saved_length = log->inherited_length =
            fwrite(bytes, 1, (size_t)(last_newline + 1 - bytes), log->stream);
    return 0;
}

int gc_removal_log_open(struct gc_removal_log *log, struct store *store)
{
    *log = (struct gc_removal_log){.store = store};
    log->stream = open_memstream(&log->text, &log->length);
    if (!log->stream)
        return err_set(store->err, ENOMEM, "out of memory");
    return store_read_file(store, LOG_FILE_KEY, handle_file_content, log);
}

void gc_removal_log_close(struct gc_removal_log *log)
{
    if (log->stream)
        fclose(log->stream);
    free(log->text);
    *log = (struct gc_removal_log){.stream = NULL};
}

void gc_removal_log_add(const struct gc_removal_log *log, int64_t run_start_ns,
                        const struct gc_removal *removal)
{
    const time_t seconds = run_start_ns / NS_PER_S;
    char time_text[32] = "", repository[4 * sizeof(removal->repository)],
         tag[4 * sizeof(removal->tag)];
    struct tm utc;

    if (!log->stream || (removal->tag[0] == '\0' && removal->digest[0] == '\0'))
        return;
    if (gmtime_r(&seconds, &utc))
        strftime(time_text, sizeof(time_text), "%FT%TZ", &utc);
    fprintf(log->stream, "%s\t%s\t%s\t%s\t%s\n", time_text,
            log_quote(removal->repository, repository, sizeof(repository)),
            log_quote(removal->tag, tag, sizeof(tag)), removal->digest, removal->reason);
}

/* Returns the newest lines that fit. This run's lines are limited only by what a run can read. */
static const char *skip_oldest_lines(const struct gc_removal_log *log)
{
    const size_t own_bytes = log->length - log->inherited_length;
    const size_t limit_bytes = MIN(MAX(own_bytes, HISTORY_BYTES_MAX), STORE_OBJECT_BYTES_MAX - 1);

    /* The text ends with a newline, so strchr() finds one. */
    return log->length <= limit_bytes ? log->text
                                      : strchr(log->text + log->length - limit_bytes - 1, '\n') + 1;
}

int gc_removal_log_save(struct gc_removal_log *log)
{
    if (!log->stream)
        return 0;
    if (fflush(log->stream) != 0 || ferror(log->stream))
        return err_set(log->store->err, ENOMEM, "out of memory");
    if (log->length == log->saved_length)
        return 0;
    const int r =
        log->store->driver->write_object(log->store, LOG_FILE_KEY, skip_oldest_lines(log));
    if (r == 0)
        log->saved_length = log->length;
    return r;
}

void gc_removal_log_try_save(struct gc_removal_log *log)
{
    if (!log->stream)
        return;
    const struct err earlier_err = *log->store->err;
    (void)gc_removal_log_save(log);
    *log->store->err = earlier_err;
}
