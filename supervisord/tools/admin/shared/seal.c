/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/seal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/bundle/shared.h"
#include "supervisord/tools/admin/config/stage.h"

#define NONCE_BYTES    crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define OVERHEAD_BYTES (NONCE_BYTES + crypto_aead_xchacha20poly1305_ietf_ABYTES)

static_assert(ADMIN_GENERATION_KEY_BYTES == crypto_aead_xchacha20poly1305_ietf_KEYBYTES,
              "the admin key is used directly");

static int encrypt_generation(const struct admin_generation *generation, const uint8_t *key,
                              struct file *ret_cipher, struct err *err)
{
    CLEANUP(file_free) struct file plain = {.bytes = NULL};
    const int r = admin_generation_encode(generation, &plain.bytes, &plain.length_bytes, err);

    if (r < 0)
        return r;
    uint8_t *nonce = malloc(plain.length_bytes + OVERHEAD_BYTES);
    if (!nonce)
        return err_set(err, ENOMEM, "out of memory");
    randombytes_buf(nonce, NONCE_BYTES);
    crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + NONCE_BYTES, NULL, (uint8_t *)plain.bytes,
                                               plain.length_bytes, NULL, 0, NULL, nonce, key);
    ret_cipher->bytes = (char *)nonce;
    ret_cipher->length_bytes = plain.length_bytes + OVERHEAD_BYTES;
    return 0;
}

static void add_clear_items(const struct admin_generation *generation, struct bundle *bundle)
{
    const char *kind =
        generation->flags & ADMIN_GENERATION_TRIAL ? BUNDLE_SHARED_TRIAL : BUNDLE_SHARED_FINAL;

    /* A bundle has room for more items than a snapshot has files. */
    (void)bundle_add(bundle, &(struct bundle_item){BUNDLE_ITEM_ARGUMENT, "", kind, strlen(kind)});
    ADMIN_SNAPSHOT_FOR_EACH (file, &generation->files) {
        if (string_has_prefix(file->path, ADMIN_STAGE_BUNDLE_PREFIX))
            (void)bundle_add(bundle,
                             &(struct bundle_item){BUNDLE_ITEM_FILE, strchr(file->path, '/'),
                                                   file->data, file->length});
    }
}

static int assemble(const struct admin_generation *generation, const char *cipher,
                    size_t cipher_bytes, struct file *ret_sealed, struct err *err)
{
    struct bundle bundle = {.count = 0};

    (void)bundle_add(&bundle,
                     &(struct bundle_item){BUNDLE_ITEM_CONFIG_FILE, "", cipher, cipher_bytes});
    add_clear_items(generation, &bundle);
    bundle_sort(&bundle);
    ret_sealed->length_bytes = bundle_get_encoded_size(&bundle);
    ret_sealed->bytes = malloc(ret_sealed->length_bytes);
    if (!ret_sealed->bytes ||
        bundle_encode(&bundle, (uint8_t *)ret_sealed->bytes, ret_sealed->length_bytes) < 0)
        return err_set(err, EFBIG,
                       "the configuration is too large to replicate; move large files to "
                       "local_files or " ADMIN_REGHA_DIR "/local");
    return 0;
}

int admin_seal_close(const struct admin_generation *generation, const struct admin_snapshot *keys,
                     struct file *ret_sealed, struct err *err)
{
    const struct admin_file *key = admin_snapshot_find(keys, ADMIN_GENERATION_KEYS_ENTRY);
    CLEANUP(file_free) struct file cipher = {.bytes = NULL};

    if (!key || key->length < ADMIN_GENERATION_KEY_BYTES)
        return err_set(err, ENOKEY, "the admin key is missing");
    const int r = encrypt_generation(generation, (const uint8_t *)key->data, &cipher, err);
    return r < 0 ? r : assemble(generation, cipher.bytes, cipher.length_bytes, ret_sealed, err);
}

int admin_seal_check_size(const struct admin_generation *generation, struct err *err)
{
    CLEANUP(file_free) struct file sealed = {.bytes = NULL};
    struct admin_generation trial = *generation;

    if (!(trial.flags & ADMIN_GENERATION_TRIAL))
        trial.fallback = trial.files;
    return admin_seal_close(&trial, &trial.files, &sealed, err);
}

/* reghad runs the registries with the clear items, so they must be those that root has sealed. */
static int check_clear_items(const struct file *sealed, const struct bundle_item *cipher,
                             const struct file *plain, struct err *err)
{
    CLEANUP(file_free) struct file expected = {.bytes = NULL};
    struct admin_generation generation;
    int r = admin_generation_decode(plain->bytes, plain->length_bytes, &generation, err);

    if (r == 0)
        r = assemble(&generation, cipher->data, cipher->data_bytes, &expected, err);
    if (r == 0 && (expected.length_bytes != sealed->length_bytes ||
                   memcmp(expected.bytes, sealed->bytes, sealed->length_bytes) != 0))
        return err_set(err, EBADMSG, "the cluster's current generation was altered after signing");
    return r;
}

int admin_seal_open(const struct file *sealed, const struct admin_snapshot *keys,
                    struct file *ret_plain, struct err *err)
{
    const struct admin_file *key = admin_snapshot_find(keys, ADMIN_GENERATION_KEYS_ENTRY);
    struct bundle bundle;

    if (!key || bundle_decode((const uint8_t *)sealed->bytes, sealed->length_bytes, &bundle) < 0 ||
        bundle_get_config_file(&bundle)->data_bytes < OVERHEAD_BYTES)
        return err_set(err, EBADMSG, "the cluster's current generation is malformed");
    const struct bundle_item *cipher = bundle_get_config_file(&bundle);
    const uint8_t *nonce = (const uint8_t *)cipher->data;
    uint8_t *plain = malloc(cipher->data_bytes);
    if (!plain)
        return err_set(err, ENOMEM, "out of memory");
    for (size_t i = 0; i + ADMIN_GENERATION_KEY_BYTES <= key->length;
         i += ADMIN_GENERATION_KEY_BYTES)
        if (crypto_aead_xchacha20poly1305_ietf_decrypt(
                plain, NULL, NULL, nonce + NONCE_BYTES, cipher->data_bytes - NONCE_BYTES, NULL, 0,
                nonce, (const uint8_t *)key->data + i) == 0) {
            ret_plain->bytes = (char *)plain;
            ret_plain->length_bytes = cipher->data_bytes - OVERHEAD_BYTES;
            const int r = check_clear_items(sealed, cipher, ret_plain, err);
            if (r < 0)
                file_free(ret_plain);
            return r;
        }
    free(plain);
    return err_set(err, EBADMSG,
                   "the cluster's current generation is not signed with this node's admin key");
}
