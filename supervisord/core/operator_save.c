/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/operator_save.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"

#define RETRY_NS (5 * NS_PER_S)

/*
 * A line of words each: what, then its values. The first line names the format, the last one shows
 * that nothing is missing.
 */
#define HEAD       "regha-operator 1"
#define TAIL       "end"
#define FILE_BYTES 4096
#define WORDS_MAX  8

/* Reading. */

struct line {
    size_t count;
    char *words[WORDS_MAX];
};

static struct line split(char *text)
{
    struct line line = {0};
    char *word;

    while (line.count < WORDS_MAX && (word = strsep(&text, " ")))
        if (word[0] != '\0')
            line.words[line.count++] = word;
    return line;
}

static bool take_number(const char *word, int64_t most, int64_t *ret_number)
{
    char *end;

    errno = 0;
    const long long number = strtoll(word, &end, 10);
    if (errno != 0 || end == word || *end != '\0' || number < 0 || number > most)
        return false;
    *ret_number = number;
    return true;
}

static bool take_uid(const char *word, uid_t *ret_uid)
{
    int64_t number;

    if (!take_number(word, UINT32_MAX, &number))
        return false;
    *ret_uid = (uid_t)number;
    return true;
}

/* mode NAME WHEN UID [once] */
static bool take_mode(const struct line *line, struct operator_state *state)
{
    if (line->count < 4 || line->count > 5)
        return false;
    for (int mode = 0; mode < OPERATOR_MODES; mode++)
        if (strcmp(line->words[1], operator_mode_name((enum operator_mode)mode)) == 0) {
            state->mode = (enum operator_mode)mode;
            state->mode_is_once = line->count == 5 && strcmp(line->words[4], "once") == 0;
            return take_number(line->words[2], INT64_MAX, &state->mode_wall_ns) &&
                   take_uid(line->words[3], &state->mode_uid);
        }
    return false;
}

/* paused UNTIL WHEN UID */
static bool take_paused(const struct line *line, struct operator_state *state)
{
    return line->count == 4 &&
           take_number(line->words[1], INT64_MAX, &state->paused_until_wall_ns) &&
           take_number(line->words[2], INT64_MAX, &state->paused_wall_ns) &&
           take_uid(line->words[3], &state->paused_uid);
}

/* registry NAME RUN WRITE WHEN UID */
static bool take_registry(const struct line *line, struct operator_state *state)
{
    int64_t run, write;

    if (line->count != 6 || !take_number(line->words[2], OPERATOR_RUN_STOP, &run) ||
        !take_number(line->words[3], OPERATOR_WRITE_READWRITE, &write))
        return false;
    struct operator_registry *registry = operator_add_registry(state, line->words[1]);
    if (!registry)
        return false;
    registry->run = (enum operator_run)run;
    registry->write = (enum operator_write)write;
    return take_number(line->words[4], INT64_MAX, &registry->wall_ns) &&
           take_uid(line->words[5], &registry->uid);
}

/* probe NAME WHEN UID */
static bool take_probe(const struct line *line, struct operator_state *state)
{
    struct operator_probe probe = {.name = ""};

    if (line->count != 4 || strlen(line->words[1]) >= sizeof(probe.name) ||
        !take_number(line->words[2], INT64_MAX, &probe.wall_ns) ||
        !take_uid(line->words[3], &probe.uid))
        return false;
    memcpy(probe.name, line->words[1], strlen(line->words[1]));
    return operator_disable_probe(state, &probe);
}

static bool take_line(char *text, struct operator_state *state)
{
    const struct line line = split(text);

    if (line.count == 0)
        return true;
    if (strcmp(line.words[0], "mode") == 0)
        return take_mode(&line, state);
    if (strcmp(line.words[0], "paused") == 0)
        return take_paused(&line, state);
    if (strcmp(line.words[0], "registry") == 0)
        return take_registry(&line, state);
    if (strcmp(line.words[0], "probe") == 0)
        return take_probe(&line, state);
    return true; /* a later version said more */
}

static bool parse(char *text, struct operator_state *ret_state)
{
    struct operator_state state = {0};
    char *rest = text, *line = strsep(&rest, "\n");

    if (!line || strcmp(line, HEAD) != 0)
        return false;
    while ((line = strsep(&rest, "\n")) && strcmp(line, TAIL) != 0)
        if (!take_line(line, &state))
            return false;
    if (!line)
        return false; /* cut short */
    *ret_state = state;
    return true;
}

int operator_save_read(const char *path, struct operator_state *ret_state, struct err *err)
{
    struct file file;
    struct err why;

    *ret_state = (struct operator_state){0};
    const int failed = file_read(path, FILE_BYTES, &file, &why);
    if (failed == -ENOENT)
        return 0;
    if (failed < 0)
        return err_set(err, -failed, "%s %s", path, why.text);
    const bool understood = strlen(file.bytes) == file.length_bytes && parse(file.bytes, ret_state);
    file_free(&file);
    if (!understood)
        return err_set(err, EINVAL, "%s cannot be understood", path);
    return 0;
}

/* Writing. */

static size_t format(const struct operator_state *state, char *text, size_t size_bytes)
{
    size_t used =
        (size_t)snprintf(text, size_bytes, HEAD "\nmode %s %lld %lu%s\npaused %lld %lld %lu\n",
                         operator_mode_name(state->mode), (long long)state->mode_wall_ns,
                         (unsigned long)state->mode_uid, state->mode_is_once ? " once" : "",
                         (long long)state->paused_until_wall_ns, (long long)state->paused_wall_ns,
                         (unsigned long)state->paused_uid);

    for (size_t at = 0; at < state->registry_count; at++) {
        const struct operator_registry *registry = &state->registries[at];
        used += (size_t)snprintf(text + used, size_bytes - used, "registry %s %d %d %lld %lu\n",
                                 registry->name, (int)registry->run, (int)registry->write,
                                 (long long)registry->wall_ns, (unsigned long)registry->uid);
    }
    for (size_t at = 0; at < state->probe_count; at++)
        used += (size_t)snprintf(text + used, size_bytes - used, "probe %s %lld %lu\n",
                                 state->probes[at].name, (long long)state->probes[at].wall_ns,
                                 (unsigned long)state->probes[at].uid);
    return used + (size_t)snprintf(text + used, size_bytes - used, TAIL "\n");
}

int operator_save_write(const char *path, const struct operator_state *state, struct err *err)
{
    const struct file_target target = {
        .path = path, .mode = 0600, .flags = FILE_SYNC | FILE_SYNC_DIRECTORY};
    char text[FILE_BYTES];
    const int r = file_replace(AT_FDCWD, &target, text, format(state, text, sizeof(text)));

    return r < 0 ? err_set(err, -r, "cannot write %s: %s", path, strerror(-r)) : 0;
}

/* Saving in the background. */

/* In the child; what it returns becomes the exit status. */
static int write_state(void *argument)
{
    const struct operator_save *save = argument;
    struct err err;

    return -operator_save_write(save->path, &save->state, &err) & 0xff;
}

static int begin(struct operator_save *save, struct monotime now)
{
    save->is_due = false;
    return work_begin(&save->work, now);
}

static void tell(struct operator_save *save, int result, struct monotime now)
{
    const bool is_news = result == 0 || !save->has_failed;

    save->has_failed = result < 0;
    loop_timer_cancel(save->loop, &save->again);
    if (result < 0)
        (void)loop_timer_set(save->loop, &save->again, monotime_add(now, RETRY_NS));
    if (is_news && save->done)
        save->done(save->owner, result, now);
}

static void handle_again(struct loop_timer *timer, struct monotime now)
{
    struct operator_save *save = timer->owner;
    const int failed = work_is_busy(&save->work) ? 0 : begin(save, now);

    if (failed < 0)
        tell(save, failed, now);
}

static void handle_written(void *argument, int status, struct monotime now)
{
    struct operator_save *save = argument;
    int result = status > 0 ? -status : status;

    if (save->is_due)
        result = begin(save, now);
    if (!work_is_busy(&save->work))
        tell(save, result, now);
}

void operator_save_init(struct operator_save *save, struct loop *loop, const char *path)
{
    *save = (struct operator_save){.loop = loop};
    snprintf(save->path, sizeof(save->path), "%s", path);
    work_init(&save->work, loop, "operator's file");
    save->work.run = write_state;
    save->work.done = handle_written;
    save->work.argument = save;
    loop_timer_init(&save->again, "operator's file again", handle_again, save);
}

void operator_save_fini(struct operator_save *save)
{
    if (!save->loop)
        return;
    loop_timer_cancel(save->loop, &save->again);
    work_fini(&save->work);
}

void operator_save_put(struct operator_save *save, const struct operator_state *state,
                       struct monotime now)
{
    int failed = 0;

    save->state = *state;
    save->is_due = true;
    save->has_failed = false;
    if (!work_is_busy(&save->work))
        failed = begin(save, now);
    if (failed < 0)
        tell(save, failed, now);
}
