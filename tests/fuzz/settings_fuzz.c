/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the configuration file. Rejected input must produce printable error lines. For accepted
 * input, the dump must load again and produce the same dump.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tests/supervisord/host_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);
const char *__lsan_default_suppressions(void);

/* libconfig 1.5 leaks the current string when it stops at a syntax error. */
const char *__lsan_default_suppressions(void)
{
    return "leak:strbuf_append\n";
}

static const struct registry_config_info known_facts = {
    .listen_address = ":5000",
    .port = 5000,
    .storage_driver = "s3",
    .s3_url = "http://127.0.0.1:9000",
    .s3_tls_verify = true,
    .referenced_files_bytes = sizeof("/etc/htpasswd"),
    .referenced_files = "/etc/htpasswd",
};

/* A path that ends in x simulates a file that has not been read yet. */
static int find_facts(void *owner, const struct registry_params *params,
                      const struct registry_config_info **ret_facts)
{
    (void)owner;
    if (params->config_path[strlen(params->config_path) - 1] == 'x')
        return -EAGAIN;
    *ret_facts = &known_facts;
    return 0;
}

struct capture {
    char *text;
    size_t length_bytes;
    FILE *out;
};

static void capture_begin(struct capture *capture)
{
    *capture = (struct capture){.text = NULL};
    capture->out = open_memstream(&capture->text, &capture->length_bytes);
    assert(capture->out != NULL);
}

static void capture_end(struct capture *capture)
{
    assert(fclose(capture->out) == 0);
}

static struct settings *load_settings(const void *bytes, size_t size, struct capture *errors)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings_host_ops host = host_fixture_settings(&fixture);
    struct settings *settings = NULL;
    char path[64];
    const int fd = memfd_create("settings", MFD_CLOEXEC);

    assert(fd >= 0);
    assert(write(fd, bytes, size) == (ssize_t)size);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    host.get_registry_info = find_facts;
    host.get_registry_error = NULL;
    const int result = settings_read(path, &host, errors->out, NULL, &settings);
    assert((result == 0) == (settings != NULL));
    close(fd);
    return settings;
}

static void check_printable(const char *text)
{
    for (; *text; text++)
        assert(*text == '\n' || ((unsigned char)*text >= ' ' && *text != '\x7f'));
}

/* Removes the comment at the end of each line, which names the value's origin. */
static void strip_origins(char *text)
{
    char *to = text;

    while (*text) {
        const size_t line_bytes = strcspn(text, "\n");
        char *comment = memmem(text, line_bytes, " # ", 3);
        const size_t kept_bytes = comment ? (size_t)(comment - text) : line_bytes;
        memmove(to, text, kept_bytes);
        to += kept_bytes;
        *to++ = '\n';
        text += line_bytes + (text[line_bytes] == '\n');
    }
    *to = '\0';
}

static bool has_all_facts(const struct settings *settings)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (!settings->registries[i].is_config_parsed)
            return false;
    return true;
}

static void check_dump(const struct settings *settings)
{
    struct capture dump, errors, dump_again;

    capture_begin(&dump);
    settings_dump(settings, dump.out);
    capture_end(&dump);
    capture_begin(&errors);
    struct settings *reloaded = load_settings(dump.text, dump.length_bytes, &errors);
    capture_end(&errors);
    if (!reloaded)
        fprintf(stderr, "%s\n%s", dump.text, errors.text);
    assert(reloaded != NULL);
    capture_begin(&dump_again);
    settings_dump(reloaded, dump_again.out);
    capture_end(&dump_again);
    strip_origins(dump.text);
    strip_origins(dump_again.text);
    assert(!has_all_facts(settings) || strcmp(dump.text, dump_again.text) == 0);
    settings_free(reloaded);
    free(dump.text);
    free(dump_again.text);
    free(errors.text);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct capture errors;

    capture_begin(&errors);
    struct settings *settings = load_settings(bytes, size, &errors);
    capture_end(&errors);
    assert((settings == NULL) == (errors.length_bytes > 0));
    check_printable(errors.text);
    if (settings)
        check_dump(settings);
    settings_free(settings);
    free(errors.text);
    return 0;
}
