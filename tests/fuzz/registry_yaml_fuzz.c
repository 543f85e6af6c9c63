/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes a registry's config.yml as the launcher sends it. Accepted input must yield complete
 * facts; rejected input must yield a printable one-line error.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/net/certificate.h"
#include "supervisord/distribution/registry_yaml.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

#define VARIABLES_MAX        128
#define IS_TERMINATED(field) (memchr((field), '\0', sizeof(field)) != NULL)

static void check_accepted(const struct registry_config_info *facts)
{
    assert(IS_TERMINATED(facts->listen_address) && IS_TERMINATED(facts->host) &&
           IS_TERMINATED(facts->auth_backend));
    assert(IS_TERMINATED(facts->storage_driver) && IS_TERMINATED(facts->s3_url) &&
           IS_TERMINATED(facts->bucket));
    assert(facts->port != 0 && facts->storage_driver[0] != '\0' && facts->drain_timeout_ns >= 0);
    assert(IS_TERMINATED(facts->url_prefix) && IS_TERMINATED(facts->debug_address) &&
           IS_TERMINATED(facts->reject_reason));
    assert(facts->endpoint_count <= REGISTRY_YAML_ENDPOINTS_MAX);
    for (size_t i = 0; i < facts->endpoint_count; i++)
        assert(IS_TERMINATED(facts->endpoints[i].host) &&
               facts->endpoints[i].kind < REGISTRY_ENDPOINT_KIND_COUNT);
    assert(facts->warnings_bytes == 0 || facts->warnings[facts->warnings_bytes - 1] == '\0');
    assert(facts->referenced_files_bytes <= sizeof(facts->referenced_files));
    for (size_t i = 0; i < facts->referenced_files_bytes;
         i += strlen(facts->referenced_files + i) + 1)
        assert(facts->referenced_files[i] == '/');
    assert(facts->referenced_files_bytes == 0 ||
           facts->referenced_files[facts->referenced_files_bytes - 1] == '\0');
}

static void check_storage(const struct registry_storage *storage)
{
    const struct s3_config *s3 = &storage->s3;

    assert(IS_TERMINATED(storage->directory) && IS_TERMINATED(storage->inaccessible_reason));
    assert(IS_TERMINATED(s3->bucket) && IS_TERMINATED(s3->root_directory) &&
           IS_TERMINATED(s3->session_token));
    if (storage->inaccessible_reason[0] != '\0')
        return;
    if (storage->driver == REGISTRY_STORAGE_S3)
        assert(s3->bucket[0] && s3->region[0] && s3->access_key[0] && s3->secret_key[0]);
    else
        assert(storage->driver == REGISTRY_STORAGE_FILESYSTEM && storage->directory[0] == '/');
}

/* Leading lines that start with a capital letter are the environment; the rest is the file. */
static void resolve(char *bytes, size_t size)
{
    const char *environment[VARIABLES_MAX + 1] = {NULL};
    struct registry_config_source source = {bytes, size, environment, (int)(size % 4)};
    struct registry_storage storage;
    struct registry_config_info facts;
    struct err err = {""};
    char *end;

    for (size_t i = 0; i < VARIABLES_MAX && (end = memchr(source.yaml, '\n', source.yaml_bytes)) &&
                       *source.yaml >= 'A' && *source.yaml <= 'Z';
         i++) {
        *end = '\0';
        environment[i] = source.yaml;
        source.yaml_bytes -= (size_t)(end + 1 - source.yaml);
        source.yaml = end + 1;
    }
    if (registry_yaml_parse_with_environment(&source, &facts, &storage, &err) == 0) {
        check_accepted(&facts);
        if (facts.rejecting_version_mask == 0)
            check_storage(&storage);
    } else {
        assert(err.text[0] != '\0' && strchr(err.text, '\n') == NULL);
    }
    if (registry_yaml_parse_with_environment(&source, NULL, &storage, &err) == 0)
        check_storage(&storage);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    /* Allocate exactly this size, so that ASan detects over-reads. */
    char *const copy = malloc(size != 0 ? size : 1);

    assert(copy != NULL);
    memcpy(copy, bytes, size);
    resolve(copy, size);
    (void)certificate_read_expiry(copy, size); /* Also parse the input as a certificate file. */
    free(copy);
    char *const text = strndup((const char *)bytes, size);
    assert(text != NULL);
    (void)certificate_find_pair_problem(text, text);
    (void)certificate_read_previous_ca_expiry(text, text);
    (void)certificate_verify(text, 0, &(struct certificate_host){.name = "a.example"});
    (void)certificate_format_pin(text, (char[CERTIFICATE_PIN_BYTES]){""});
    free(text);
    return 0;
}
