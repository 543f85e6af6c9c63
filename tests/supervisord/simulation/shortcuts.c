/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shortcuts - replaces work that takes much of the time and has no effect on the protocol. */
#include <string.h>

#include <sodium.h>

#include "base/digest.h"
#include "base/macro.h"
#include "supervisord/settings/registry_cache.h"
#include "supervisord/tools/admin/check/trial.h"
#include "supervisord/tools/admin/revisions/archive.h"
#include "tests/supervisord/replace.h"

REPLACE(admin_archive_record);
REPLACE(admin_check_trial_begin);
REPLACE(digest_compute);
REPLACE(registry_cache_parse_bundle);
REPLACE(registry_cache_set_active_bundle);
REPLACE(sodium_bin2hex);

/* libsodium's takes constant time. */
char *__wrap_sodium_bin2hex(char *const hex, const size_t hex_bytes,
                            const unsigned char *const bytes, const size_t length)
{
    (void)hex_bytes;
    for (size_t i = 0; i < length; i++) {
        hex[2 * i] = "0123456789abcdef"[bytes[i] >> 4];
        hex[2 * i + 1] = "0123456789abcdef"[bytes[i] & 0xf];
    }
    hex[2 * length] = '\0';
    return hex;
}

static uint64_t mix(uint64_t hash, uint64_t word)
{
    hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ (hash >> 29);
}

/* Nobody searches for collisions here, so a hash of 64 bits is enough. */
void __wrap_digest_compute(const void *bytes, size_t length_bytes, char ret_text[DIGEST_TEXT_BYTES])
{
    uint64_t hash = length_bytes, word, words[DIGEST_TEXT_BYTES / 2 / sizeof(hash)];
    size_t offset = 0;

    for (; offset + sizeof(word) <= length_bytes; offset += sizeof(word)) {
        memcpy(&word, (const char *)bytes + offset, sizeof(word));
        hash = mix(hash, word);
    }
    for (; offset < length_bytes; offset++)
        hash = mix(hash, ((const uint8_t *)bytes)[offset]);
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        words[i] = hash = mix(hash, i + 1);
    __wrap_sodium_bin2hex(ret_text, DIGEST_TEXT_BYTES, (const uint8_t *)words, sizeof(words));
}

/* It parses config.yml for the registry's start options. */
int __wrap_registry_cache_parse_bundle(const uint8_t *, size_t,
                                       struct registry_config_info *ret_info, struct err *)
{
    *ret_info = (struct registry_config_info){.port = 0};
    return 0;
}

/* It parses config.yml for the probes. */
bool __wrap_registry_cache_set_active_bundle(struct registry_cache *cache, const char *path,
                                             const char *digest, const uint8_t *bytes,
                                             size_t length_bytes)
{
    (void)cache;
    (void)path;
    (void)digest;
    (void)bytes;
    (void)length_bytes;
    return false;
}

void __wrap_admin_archive_record(const struct admin_snapshot *former,
                                 const struct admin_snapshot *files, bool is_joining, FILE *out)
{
    (void)former;
    (void)files;
    (void)is_joining;
    (void)out;
}

/* The simulated registries have no clients. */
void __wrap_admin_check_trial_begin(struct admin_check_trial *trial)
{
    (void)trial;
}
