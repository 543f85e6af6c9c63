/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/recovery.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/cluster/request_crypto.h"
#include "supervisord/tools/admin/nodes/join_file.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL

static_assert(ADMIN_RECOVERY_KEY_BYTES == crypto_box_SEEDBYTES, "the recovery key is the seed");
static_assert(ADMIN_RECOVERY_KEY_BYTES == crypto_box_PUBLICKEYBYTES, "both have one parser");

static bool parse_key(const char *text, uint8_t ret_bytes[ADMIN_RECOVERY_KEY_BYTES])
{
    size_t length;

    text += string_bom_bytes(text);
    return sodium_hex2bin(ret_bytes, ADMIN_RECOVERY_KEY_BYTES, text, strlen(text), " \t\r\n-",
                          &length, NULL) == 0 &&
           length == ADMIN_RECOVERY_KEY_BYTES;
}

static void describe_key(struct admin_recovery_public_key *key)
{
    char hex[ADMIN_RECOVERY_TEXT_BYTES];

    sodium_bin2hex(hex, sizeof(hex), key->bytes, sizeof(key->bytes));
    snprintf(key->text, sizeof(key->text), "%s\n", hex);
    digest_compute(key->bytes, sizeof(key->bytes), key->fingerprint);
}

bool admin_recovery_derive_public_key(const char *recovery_key,
                                      struct admin_recovery_public_key *ret_key)
{
    uint8_t seed[crypto_box_SEEDBYTES], secret_key[crypto_box_SECRETKEYBYTES];
    const bool is_valid = parse_key(recovery_key, seed);

    if (is_valid) {
        crypto_box_seed_keypair(ret_key->bytes, secret_key, seed);
        describe_key(ret_key);
    }
    explicit_bzero(seed, sizeof(seed));
    explicit_bzero(secret_key, sizeof(secret_key));
    return is_valid;
}

void admin_recovery_create_key(char ret_recovery_key[ADMIN_RECOVERY_TEXT_BYTES],
                               struct admin_recovery_public_key *ret_key)
{
    uint8_t seed[crypto_box_SEEDBYTES];

    randombytes_buf(seed, sizeof(seed));
    sodium_bin2hex(ret_recovery_key, ADMIN_RECOVERY_TEXT_BYTES, seed, sizeof(seed));
    explicit_bzero(seed, sizeof(seed));
    (void)admin_recovery_derive_public_key(ret_recovery_key, ret_key);
}

int admin_recovery_read_key(char ret_recovery_key[ADMIN_RECOVERY_INPUT_BYTES],
                            struct admin_recovery_public_key *ret_key, struct err *err)
{
    if (isatty(STDIN_FILENO))
        return err_set(err, EINVAL,
                       "--key-stdin reads a pipe or a file, because a terminal would show the key");
    ret_recovery_key[fread(ret_recovery_key, 1, ADMIN_RECOVERY_INPUT_BYTES - 1, stdin)] = '\0';
    if (!admin_recovery_derive_public_key(ret_recovery_key, ret_key))
        return err_set(
            err, EINVAL,
            "standard input must hold the recovery key, which has 64 hexadecimal digits");
    return 0;
}

bool admin_recovery_parse_public_key(const char *text, struct admin_recovery_public_key *ret_key)
{
    if (!parse_key(text, ret_key->bytes))
        return false;
    describe_key(ret_key);
    return true;
}

static char *seal_text(const char *text, size_t length, const struct admin_recovery_public_key *key)
{
    const size_t box_bytes = length + crypto_box_SEALBYTES;
    const size_t sealed_bytes = sodium_base64_encoded_len(box_bytes, BASE64);
    CLEANUP(cleanup_free_string) char *box = malloc(box_bytes);

    if (!box || crypto_box_seal((uint8_t *)box, (const uint8_t *)text, length, key->bytes) != 0)
        return NULL;
    char *sealed = malloc(sealed_bytes);
    return sealed ? sodium_bin2base64(sealed, sealed_bytes, (uint8_t *)box, box_bytes, BASE64)
                  : NULL;
}

int admin_recovery_seal(const struct admin_snapshot *files,
                        const struct admin_recovery_public_key *key, char **ret_sealed,
                        struct err *err)
{
    struct admin_snapshot selected = {.count = 0};
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    ADMIN_SNAPSHOT_FOR_EACH (file, files)
        if (file->path[0] == '/' && fnmatch(ADMIN_BACKUP_DIR "/*.key", file->path, 0) != 0)
            selected.files[selected.count++] = *file;
    admin_join_file_format(&selected, out);
    const bool has_failed = ferror(out);
    *ret_sealed = fclose(out) == 0 && !has_failed ? seal_text(text, length, key) : NULL;
    request_crypto_wipe_and_free(text, length);
    return *ret_sealed ? 0 : err_set(err, EIO, "cannot encrypt the configuration");
}

int admin_recovery_unseal(const char *sealed, const char *recovery_key, char **ret_text,
                          size_t *ret_length, struct err *err)
{
    uint8_t seed[crypto_box_SEEDBYTES], secret_key[crypto_box_SECRETKEYBYTES];
    uint8_t public_key[crypto_box_PUBLICKEYBYTES];
    const size_t sealed_length = strlen(sealed);
    CLEANUP(cleanup_free_string) char *box = malloc(sealed_length + 1);
    size_t box_bytes;

    *ret_text = calloc(1, sealed_length + 1);
    if (!box || !*ret_text)
        return err_set(err, ENOMEM, "out of memory");
    if (sodium_base642bin((uint8_t *)box, sealed_length, sealed, sealed_length, NULL, &box_bytes,
                          NULL, BASE64) != 0 ||
        box_bytes < crypto_box_SEALBYTES)
        return err_set(err, EBADMSG, "the snapshot has no valid configuration");
    if (!parse_key(recovery_key, seed))
        return err_set(err, EINVAL, "a recovery key has 64 hexadecimal digits");
    crypto_box_seed_keypair(public_key, secret_key, seed);
    const bool is_open = crypto_box_seal_open((uint8_t *)*ret_text, (uint8_t *)box, box_bytes,
                                              public_key, secret_key) == 0;
    explicit_bzero(seed, sizeof(seed));
    explicit_bzero(secret_key, sizeof(secret_key));
    *ret_length = box_bytes - crypto_box_SEALBYTES;
    return is_open ? 0 : err_set(err, EKEYREJECTED, "the recovery key is wrong for this snapshot");
}
