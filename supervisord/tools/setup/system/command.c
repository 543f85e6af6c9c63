/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/command.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/strbuf.h"

#define ARGS_MAX         16
#define OUTPUT_BYTES_MAX (64 * 1024 * 1024)
#define LINE_BYTES       (PATH_MAX + 128)

/* Returns the exit status, or a negative errno. */
static int run_command(const struct strbuf *line, int stdout_fd, int stderr_fd)
{
    char text[LINE_BYTES];
    char *remaining_text = text;
    const char *args[ARGS_MAX + 1] = {NULL};

    if (line->is_truncated)
        return -E2BIG;
    memcpy(text, line->data, line->length + 1);
    for (size_t i = 0; remaining_text && i < ARGS_MAX; i++)
        args[i] = strsep(&remaining_text, " ");
    fflush(stdout);
    return process_run(args, stdout_fd, stderr_fd);
}

int setup_command_run(struct err *err, const char *format, ...)
{
    char text[LINE_BYTES];
    struct strbuf line = strbuf_from_buffer(text, sizeof(text));
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat(&line, format, arguments);
    va_end(arguments);
    CLEANUP(cleanup_close) const int null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const int status = null_fd < 0 ? -errno : run_command(&line, null_fd, STDERR_FILENO);
    if (status < 0)
        return err_set(err, -status, "cannot run \"%s\": %s", text, strerror(-status));
    return status == 0 ? 0 : err_set(err, EIO, "\"%s\" failed with exit status %d", text, status);
}

static int read_output(int fd, const char *program, char **ret_output, struct err *err)
{
    const off_t length = lseek(fd, 0, SEEK_END);

    if (length < 0 || length > OUTPUT_BYTES_MAX)
        return err_set(err, EFBIG, "the output of %s is too long", program);
    *ret_output = calloc(1, (size_t)length + 1);
    if (!*ret_output || pread(fd, *ret_output, (size_t)length, 0) != length)
        return err_set(err, EIO, "cannot read the output of %s", program);
    return 0;
}

int setup_command_capture(const char *const *arguments, char **ret_output, struct err *err)
{
    CLEANUP(cleanup_close) const int output_fd = memfd_create("output", MFD_CLOEXEC);
    CLEANUP(cleanup_close) const int error_fd = memfd_create("error", MFD_CLOEXEC);
    char message[ERR_TEXT_BYTES] = "";

    fflush(stdout);
    const int status =
        output_fd < 0 || error_fd < 0 ? -errno : process_run(arguments, output_fd, error_fd);
    if (status < 0)
        return err_set(err, -status, "cannot run %s: %s", arguments[0], strerror(-status));
    if (status == 0)
        return ret_output ? read_output(output_fd, arguments[0], ret_output, err) : 0;
    if (pread(error_fd, message, sizeof(message) - 1, 0) <= 0)
        snprintf(message, sizeof(message), "exit status %d", status);
    return err_set(err, EIO, "%s %s failed: %.*s", arguments[0], arguments[1],
                   (int)strcspn(message, "\n"), message);
}

bool setup_command_query(char *output, size_t size_bytes, const char *format, ...)
{
    CLEANUP(cleanup_close) const int fd = memfd_create("output", MFD_CLOEXEC);
    char text[LINE_BYTES];
    struct strbuf line = strbuf_from_buffer(text, sizeof(text));
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat(&line, format, arguments);
    va_end(arguments);
    memset(output, 0, size_bytes);
    return fd >= 0 && run_command(&line, fd, fd) == 0 && pread(fd, output, size_bytes - 1, 0) >= 0;
}

bool setup_command_check_unit_state(const char *systemctl_query, const char *unit)
{
    char ignored[1];

    return setup_command_has_systemd() &&
           setup_command_query(ignored, sizeof(ignored), "systemctl --quiet %s %s", systemctl_query,
                               unit);
}

bool setup_command_has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0; /* The same test as sd_booted(3). */
}
