/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the import of keepalived.conf. The output must always be syntactically valid, and every
 * note must be one printable line.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "supervisord/tools/import/import.h"
#include "tests/supervisord/host_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);
const char *__lsan_default_suppressions(void);

/* libconfig 1.5 leaks the current string when it stops at a syntax error. */
const char *__lsan_default_suppressions(void)
{
    return "leak:strbuf_append\n";
}

struct input {
    const uint8_t *bytes;
    size_t size;
};

static int read_file(void *owner, const char *path, struct file *ret_file, struct err *err)
{
    const struct input *const input = owner;
    char *const copy = malloc(input->size + 1);

    (void)path;
    (void)err;
    assert(copy != NULL);
    memcpy(copy, input->bytes, input->size);
    copy[input->size] = '\0';
    *ret_file = (struct file){.bytes = copy, .length_bytes = input->size};
    return 0;
}

/* Reports every pattern as a match, so the file can include itself. */
static int find_files(void *owner, const char *pattern,
                      void (*on_match)(void *match_owner, const char *path), void *match_owner)
{
    (void)owner;
    on_match(match_owner, pattern);
    return 0;
}

static int find_program(void *owner, const char *name, char path[KEEPALIVED_HOST_PATH_BYTES])
{
    (void)owner;
    snprintf(path, KEEPALIVED_HOST_PATH_BYTES, "/bin/%.32s", name);
    return strlen(name) % 2 == 0 ? 0 : -ENOENT;
}

static int find_address(void *owner, const char *interface, struct address *ret_address)
{
    (void)owner;
    (void)interface;
    return address_parse("10.0.0.11", ret_address);
}

/* The settings parser may reject values, but must not report a syntax error. */
static void check_syntax(const char *text)
{
    struct host_fixture owner = {.dir = "."};
    const struct settings_host_ops host = host_fixture_settings(&owner);
    struct settings *settings = NULL;
    char *errors = NULL;
    size_t errors_bytes = 0;
    FILE *const out = open_memstream(&errors, &errors_bytes);
    const int fd = memfd_create("import", MFD_CLOEXEC);
    char path[64];

    assert(fd >= 0 && out != NULL);
    assert(write(fd, text, strlen(text)) == (ssize_t)strlen(text));
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    /* The text is parsed even if the result is an error. */
    (void)settings_read(path, &host, out, NULL, &settings);
    assert(fclose(out) == 0);
    if (strstr(errors, "syntax error") != NULL)
        fprintf(stderr, "%s\n%s", text, errors);
    assert(strstr(errors, "syntax error") == NULL);
    settings_free(settings);
    free(errors);
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct input input = {bytes, size};
    const struct keepalived_host_ops host = {.owner = &input,
                                             .name = "here",
                                             .read_file = read_file,
                                             .find_files = find_files,
                                             .find_program = find_program,
                                             .find_interface_address = find_address};
    static const char *const requests[] = {"/etc/keepalived.conf", "n2=/etc/keepalived.conf"};
    char *outputs[2] = {NULL, NULL};
    size_t outputs_bytes[2];
    FILE *streams[2] = {open_memstream(&outputs[0], &outputs_bytes[0]),
                        open_memstream(&outputs[1], &outputs_bytes[1])};

    assert(streams[0] != NULL && streams[1] != NULL);
    const int status = import_run(&host, requests, 2, streams);
    assert(fclose(streams[0]) == 0 && fclose(streams[1]) == 0);
    assert(status == IMPORT_EXIT_OK || status == IMPORT_EXIT_INCOMPLETE);
    for (const char *cursor = outputs[1]; *cursor != '\0'; cursor++)
        assert(*cursor == '\n' || ((unsigned char)*cursor >= ' ' && *cursor != '\x7f'));
    check_syntax(outputs[0]);
    free(outputs[0]);
    free(outputs[1]);
    return 0;
}
