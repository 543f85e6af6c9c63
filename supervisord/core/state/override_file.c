/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/state/override_file.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file_save.h"
#include "base/strbuf.h"

#define WRITE_RETRY_INTERVAL_NS (5 * NS_PER_S)

/*
 * File format: one record per line, a keyword followed by its values. The first line names the
 * format; the last line shows that the file is complete.
 */
#define FILE_HEADER     "regha-operator 1"
#define FILE_TRAILER    "end"
#define FILE_BYTES_MAX  4096
#define LINE_TOKENS_MAX 8

/* One line of the overrides file, split at spaces. */

struct line {
    size_t token_count;
    char *tokens[LINE_TOKENS_MAX];
};

static struct line split_line(char *text)
{
    struct line line = {0};
    char *token;

    while (line.token_count < LINE_TOKENS_MAX && (token = strsep(&text, " ")))
        if (token[0] != '\0')
            line.tokens[line.token_count++] = token;
    return line;
}

static bool parse_number(const char *token, int64_t max, int64_t *ret_number)
{
    char *end;

    errno = 0;
    const long long number = strtoll(token, &end, 10);
    if (errno != 0 || end == token || *end != '\0' || number < 0 || number > max)
        return false;
    *ret_number = number;
    return true;
}

static bool parse_uid(const char *token, uid_t *ret_uid)
{
    int64_t number;

    if (!parse_number(token, UINT32_MAX, &number))
        return false;
    *ret_uid = (uid_t)number;
    return true;
}

/* Parses the line "mode NAME TIMESTAMP UID [once]". */
static bool parse_mode_line(const struct line *line, struct operator_overrides *overrides)
{
    if (line->token_count < 4 || line->token_count > 5)
        return false;
    for (int mode = 0; mode < OPERATOR_MODE_COUNT; mode++)
        if (strcmp(line->tokens[1], operator_mode_name((enum operator_mode)mode)) == 0) {
            overrides->mode = (enum operator_mode)mode;
            overrides->mode_is_transient =
                line->token_count == 5 && strcmp(line->tokens[4], "once") == 0;
            return parse_number(line->tokens[2], INT64_MAX, &overrides->mode_set_at_wall_ns) &&
                   parse_uid(line->tokens[3], &overrides->mode_set_by_uid);
        }
    return false;
}

/* Parses the line "paused UNTIL TIMESTAMP UID". */
static bool parse_paused_line(const struct line *line, struct operator_overrides *overrides)
{
    return line->token_count == 4 &&
           parse_number(line->tokens[1], INT64_MAX, &overrides->paused_until_wall_ns) &&
           parse_number(line->tokens[2], INT64_MAX, &overrides->paused_at_wall_ns) &&
           parse_uid(line->tokens[3], &overrides->paused_by_uid);
}

/* Parses the line "registry NAME RUN_OVERRIDE WRITE_OVERRIDE TIMESTAMP UID". */
static bool parse_registry_line(const struct line *line, struct operator_overrides *overrides)
{
    int64_t run_override, write_override;

    if (line->token_count != 6 ||
        !parse_number(line->tokens[2], OPERATOR_RUN_OVERRIDE_STOP, &run_override) ||
        !parse_number(line->tokens[3], OPERATOR_WRITE_OVERRIDE_READWRITE, &write_override))
        return false;
    struct operator_registry_override *registry =
        operator_add_registry_override(overrides, line->tokens[1]);
    if (!registry)
        return false;
    registry->run_override = (enum operator_run_override)run_override;
    registry->write_override = (enum operator_write_override)write_override;
    return parse_number(line->tokens[4], INT64_MAX, &registry->set_at_wall_ns) &&
           parse_uid(line->tokens[5], &registry->set_by_uid);
}

/* Parses the line "probe NAME TIMESTAMP UID", which records a disabled probe. */
static bool parse_disabled_probe_line(const struct line *line, struct operator_overrides *overrides)
{
    struct operator_probe_override probe = {.name = ""};

    if (line->token_count != 4 || strlen(line->tokens[1]) >= sizeof(probe.name) ||
        !parse_number(line->tokens[2], INT64_MAX, &probe.disabled_at_wall_ns) ||
        !parse_uid(line->tokens[3], &probe.disabled_by_uid))
        return false;
    memcpy(probe.name, line->tokens[1], strlen(line->tokens[1]));
    return operator_disable_probe(overrides, &probe);
}

static bool parse_line(char *text, struct operator_overrides *overrides)
{
    const struct line line = split_line(text);

    if (line.token_count == 0)
        return true;
    if (strcmp(line.tokens[0], "mode") == 0)
        return parse_mode_line(&line, overrides);
    if (strcmp(line.tokens[0], "paused") == 0)
        return parse_paused_line(&line, overrides);
    if (strcmp(line.tokens[0], "registry") == 0)
        return parse_registry_line(&line, overrides);
    if (strcmp(line.tokens[0], "probe") == 0)
        return parse_disabled_probe_line(&line, overrides);
    return true; /* Ignore unknown keywords, which a newer regha version may have written. */
}

static bool parse_file(char *text, struct operator_overrides *ret_overrides)
{
    struct operator_overrides overrides = {0};
    char *rest = text, *line = strsep(&rest, "\n");

    if (!line || strcmp(line, FILE_HEADER) != 0)
        return false;
    while ((line = strsep(&rest, "\n")) && strcmp(line, FILE_TRAILER) != 0)
        if (!parse_line(line, &overrides))
            return false;
    if (!line)
        return false; /* The trailer line is missing, so the file is truncated. */
    *ret_overrides = overrides;
    return true;
}

int override_file_read(const char *path, struct operator_overrides *ret_overrides, struct err *err)
{
    struct file file;
    struct err read_error;

    *ret_overrides = (struct operator_overrides){0};
    const int r = file_read(path, FILE_BYTES_MAX, &file, &read_error);
    if (r == -ENOENT)
        return 0;
    if (r < 0)
        return err_set(err, -r, "%s %s", path, read_error.text);
    const bool is_valid =
        strlen(file.bytes) == file.length_bytes && parse_file(file.bytes, ret_overrides);
    file_free(&file);
    if (!is_valid)
        return err_set(err, EINVAL, "%s is corrupt or has an unknown format", path);
    return 0;
}

/* Formats the operator overrides as the file's text. Returns its length. */

static size_t format_overrides(const struct operator_overrides *overrides, char *text,
                               size_t size_bytes)
{
    struct strbuf buf = strbuf_from_buffer(text, size_bytes);

    strbuf_format(&buf, FILE_HEADER "\nmode %s %lld %lu%s\npaused %lld %lld %lu\n",
                  operator_mode_name(overrides->mode), (long long)overrides->mode_set_at_wall_ns,
                  (unsigned long)overrides->mode_set_by_uid,
                  overrides->mode_is_transient ? " once" : "",
                  (long long)overrides->paused_until_wall_ns,
                  (long long)overrides->paused_at_wall_ns, (unsigned long)overrides->paused_by_uid);
    for (size_t i = 0; i < overrides->registry_override_count; i++) {
        const struct operator_registry_override *registry = &overrides->registry_overrides[i];
        strbuf_format(&buf, "registry %s %d %d %lld %lu\n", registry->name,
                      (int)registry->run_override, (int)registry->write_override,
                      (long long)registry->set_at_wall_ns, (unsigned long)registry->set_by_uid);
    }
    for (size_t i = 0; i < overrides->disabled_probe_count; i++)
        strbuf_format(&buf, "probe %s %lld %lu\n", overrides->disabled_probes[i].name,
                      (long long)overrides->disabled_probes[i].disabled_at_wall_ns,
                      (unsigned long)overrides->disabled_probes[i].disabled_by_uid);
    strbuf_add(&buf, FILE_TRAILER "\n");
    return buf.length;
}

int override_file_write(const char *path, const struct operator_overrides *overrides,
                        struct err *err)
{
    const struct file_replace_params params = {
        .path = path, .mode = 0600, .flags = FILE_SAVE_DURABLE};
    char text[FILE_BYTES_MAX];

    return file_save_bytes(&params, text, format_overrides(overrides, text, sizeof(text)), err);
}

/* Writing the overrides file in a child process. */

/* Runs in the child process; the return value becomes its exit status. */
static int write_overrides_in_child(void *argument)
{
    const struct override_file *writer = argument;
    struct err err;

    return -override_file_write(writer->path, &writer->overrides, &err) & 0xff;
}

static int start_write(struct override_file *writer, struct monotime now)
{
    writer->has_unwritten_changes = false;
    return child_job_start(&writer->child_process, now);
}

static void report_write_result(struct override_file *writer, int result, struct monotime now)
{
    const bool should_report = result == 0 || !writer->has_failed;

    writer->has_failed = result < 0;
    loop_timer_cancel(writer->loop, &writer->retry_timer);
    if (result < 0)
        (void)loop_timer_set(writer->loop, &writer->retry_timer,
                             monotime_add(now, WRITE_RETRY_INTERVAL_NS));
    if (should_report && writer->on_done)
        writer->on_done(writer->owner, result, now);
}

static void handle_retry_timer(struct loop_timer *timer, struct monotime now)
{
    struct override_file *writer = timer->owner;
    const int r = child_job_is_busy(&writer->child_process) ? 0 : start_write(writer, now);

    if (r < 0)
        report_write_result(writer, r, now);
}

static void handle_write_result(void *argument, int status, struct monotime now)
{
    struct override_file *writer = argument;
    int result = status > 0 ? -status : status;

    if (writer->has_unwritten_changes)
        result = start_write(writer, now);
    if (!child_job_is_busy(&writer->child_process))
        report_write_result(writer, result, now);
}

void override_file_init(struct override_file *writer, struct loop *loop, const char *path)
{
    const char *name = strrchr(path, '/');

    assert(name);
    *writer = (struct override_file){.loop = loop, .path = path};
    snprintf(writer->dir, sizeof(writer->dir), "%.*s/", (int)(name - path), path);
    child_job_init(&writer->child_process, loop, "operator's file");
    writer->child_process.run = write_overrides_in_child;
    writer->child_process.on_done = handle_write_result;
    writer->child_process.argument = writer;
    writer->child_process.locked_dir = writer->dir;
    loop_timer_init(&writer->retry_timer, "operator's file again", handle_retry_timer, writer);
}

void override_file_fini(struct override_file *writer)
{
    if (!writer->loop)
        return;
    loop_timer_cancel(writer->loop, &writer->retry_timer);
    child_job_fini(&writer->child_process);
}

void override_file_schedule_write(struct override_file *writer,
                                  const struct operator_overrides *overrides, struct monotime now)
{
    int r = 0;

    writer->overrides = *overrides;
    writer->has_unwritten_changes = true;
    writer->has_failed = false;
    if (!child_job_is_busy(&writer->child_process))
        r = start_write(writer, now);
    if (r < 0)
        report_write_result(writer, r, now);
}

void override_file_schedule_rewrite(struct override_file *writer,
                                    const struct operator_overrides *overrides, struct monotime now)
{
    writer->overrides = *overrides;
    (void)loop_timer_set(writer->loop, &writer->retry_timer, now);
}
