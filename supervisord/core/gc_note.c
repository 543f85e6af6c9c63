/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc_note.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/log.h"

#define NAME "gc-closed"

/* In the child. Returns an errno. */
static int write_file(void *argument)
{
    static const struct file_target target = {
        .path = NAME, .mode = 0600, .flags = FILE_SYNC | FILE_SYNC_DIRECTORY};
    const struct gc_note *note = argument;
    uint8_t bytes[WIRE_MESSAGE_BYTES];
    const int length = wire_encode(&gc_message_order, &note->writing, bytes, sizeof(bytes));
    CLEANUP(cleanup_close)
    int folder = open(note->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (folder < 0 || length < 0)
        return folder < 0 ? errno : -length;
    if (note->writing.token == 0)
        return unlinkat(folder, NAME, 0) < 0 && errno != ENOENT ? errno : 0;
    return -file_replace(folder, &target, bytes, (size_t)length);
}

bool gc_note_is_written(const struct gc_note *note)
{
    return !work_is_busy(&note->work) && note->written.token == note->wanted.token &&
           note->written.span_ns >= note->wanted.span_ns;
}

static void catch_up(struct gc_note *note, struct monotime now)
{
    if (work_is_busy(&note->work) || gc_note_is_written(note))
        return;
    note->writing = note->wanted;
    note->error = -work_begin(&note->work, now);
}

static void handle_done(void *argument, int status, struct monotime now)
{
    struct gc_note *note = argument;

    note->error = status < 0 ? -status : status;
    if (status != 0)
        return;
    note->written = note->writing;
    catch_up(note, now);
}

void gc_note_want(struct gc_note *note, const struct gc_order *order, struct monotime now)
{
    note->wanted = order ? *order : (struct gc_order){.token = 0};
    note->error = 0;
    catch_up(note, now);
}

void gc_note_init(struct gc_note *note, struct loop *loop, const char *folder)
{
    char path[PATH_MAX];
    struct file file;
    struct err unused;

    *note = (struct gc_note){.folder = folder};
    work_init(&note->work, loop, "gc's file");
    note->work.run = write_file;
    note->work.done = handle_done;
    note->work.argument = note;
    snprintf(path, sizeof(path), "%s/" NAME, folder);
    int failed = file_read(path, WIRE_MESSAGE_BYTES, &file, &unused);
    if (failed == 0) {
        failed = wire_decode(&gc_message_order, (const uint8_t *)file.bytes, file.length_bytes,
                             &note->written, sizeof(note->written));
        file_free(&file);
    }
    if (failed < 0 && failed != -ENOENT)
        log_warning("the note of a close for gc cannot be read, and is ignored", "path=%s", path);
    note->wanted = note->written;
}

void gc_note_fini(struct gc_note *note)
{
    work_fini(&note->work);
}
