/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/check/history.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/os/directory_lock.h"
#include "base/strbuf.h"

#define HISTORY_PATH     PROCESS_STATE_DIR "/client-check"
#define WRITE_TIMEOUT_NS NS_PER_MINUTE

static int write_file(void *owner)
{
    const struct check_history *history = owner;
    const struct file_replace_params params = {.path = HISTORY_PATH,
                                               .mode = 0600,
                                               .flags = FILE_REPLACE_FSYNC_FILE |
                                                        FILE_REPLACE_FSYNC_DIRECTORY};

    return -file_replace(AT_FDCWD, &params, history->text, strlen(history->text));
}

static void handle_write_done(void *owner, int status, struct monotime now)
{
    struct check_history *history = owner;

    if (status == 0)
        return;
    history->text[0] = '\0';
    history->retry_at = monotime_add(now, WRITE_TIMEOUT_NS);
}

static void parse_line(char *line, const struct world *world)
{
    struct world_registry *registry = world_find_registry(world, strsep(&line, " "));

    if (!registry || !line)
        return;
    registry->check.history.url_hash = (uint32_t)strtoul(line, &line, 16);
    for (size_t i = 0; i < PROBE_CHECK_STEP_COUNT; i++)
        registry->check.history.worked_with[i] = (uint32_t)strtoul(line, &line, 16);
}

static void format_file(const struct world *world, char buffer[CHECK_HISTORY_BYTES])
{
    struct strbuf text = strbuf_from_buffer(buffer, CHECK_HISTORY_BYTES);

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        strbuf_format(&text, "%s %" PRIx32, registry->settings.params.name,
                      registry->check.history.url_hash);
        for (size_t step = 0; step < PROBE_CHECK_STEP_COUNT; step++)
            strbuf_format(&text, " %" PRIx32, registry->check.history.worked_with[step]);
        strbuf_add(&text, "\n");
    }
}

void check_history_init(struct check_history *history, struct loop *loop, const struct world *world)
{
    child_job_init(&history->writer, loop, "client check's history");
    history->writer.run = write_file;
    history->writer.on_done = handle_write_done;
    history->writer.argument = history;
    history->writer.timeout_ns = WRITE_TIMEOUT_NS;
    history->writer.locked_dir = PROCESS_STATE_DIR;
    const bool must_save_again = directory_lock_is_held(PROCESS_STATE_DIR);
    if (file_read_start(HISTORY_PATH, history->text, sizeof(history->text)) > 0)
        for (char *rest = history->text; rest;)
            parse_line(strsep(&rest, "\n"), world);
    if (must_save_again)
        history->text[0] = '\0';
    else
        format_file(world, history->text);
}

void check_history_fini(struct check_history *history)
{
    child_job_fini(&history->writer);
}

void check_history_save(struct check_history *history, const struct world *world,
                        struct monotime now)
{
    char text[CHECK_HISTORY_BYTES];

    format_file(world, text);
    if (strcmp(text, history->text) == 0 || child_job_is_busy(&history->writer) ||
        !monotime_is_deadline_reached(history->retry_at, now))
        return;
    memcpy(history->text, text, strlen(text) + 1);
    const int r = child_job_start(&history->writer, now);
    if (r < 0)
        handle_write_done(history, r, now);
}
