/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/plan/registry/token_keys.h"

#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_tree.h"
#include "supervisord/tools/admin/registry/program.h"
#include "supervisord/tools/admin/tls/pem.h"

#define KEY_ID_BITS        240
#define DIGIT_BITS         5
#define GROUP_BITS         (4 * DIGIT_BITS)
#define NUMBER_BYTES_MAX   2048
#define KEY_SET_BYTES      65536
#define BASE64_VARIANT     sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define UNCOMPRESSED_POINT 0x04 /* RFC 5480 section 2.2. */

/* The start of the key's SHA-256 in base32, as in "ABCD:EFGH:...". */
static bool add_key_id(struct strbuf *json, X509 *certificate)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    uint8_t hash[crypto_hash_sha256_BYTES], *der = NULL;
    const int length = i2d_PUBKEY(X509_get0_pubkey(certificate), &der);

    if (length <= 0)
        return false;
    crypto_hash_sha256(hash, der, (unsigned)length);
    OPENSSL_free(der);
    strbuf_add(json, "\"kid\": \"");
    for (unsigned bit = 0; bit < KEY_ID_BITS; bit += DIGIT_BITS) {
        const unsigned window = (unsigned)hash[bit / 8] << 8 | hash[bit / 8 + 1];

        if (bit > 0 && bit % GROUP_BITS == 0)
            strbuf_add(json, ":");
        strbuf_add_bytes(json, &digits[(window >> (16 - DIGIT_BITS - bit % 8)) & 0x1f], 1);
    }
    strbuf_add(json, "\"");
    return true;
}

static bool add_number(struct strbuf *json, const char *name, const uint8_t *bytes, int length)
{
    char text[2 * NUMBER_BYTES_MAX];

    if (length <= 0 || length > NUMBER_BYTES_MAX)
        return false;
    strbuf_format(json, ", \"%s\": \"%s\"", name,
                  sodium_bin2base64(text, sizeof(text), bytes, (size_t)length, BASE64_VARIANT));
    return true;
}

static bool add_integer(struct strbuf *json, const char *name, const ASN1_TYPE *integer)
{
    return integer && integer->type == V_ASN1_INTEGER &&
           add_number(json, name, ASN1_STRING_get0_data(integer->value.integer),
                      ASN1_STRING_length(integer->value.integer));
}

/* RFC 7518 section 6.3.1. OpenSSL 1.1 and 3 have no common accessor for the numbers. */
static bool add_rsa_key(struct strbuf *json, const uint8_t *der, int length)
{
    ASN1_SEQUENCE_ANY *numbers = d2i_ASN1_SEQUENCE_ANY(NULL, &der, length);

    strbuf_add(json, ", \"kty\": \"RSA\"");
    const bool is_valid = add_integer(json, "n", sk_ASN1_TYPE_value(numbers, 0)) &&
                          add_integer(json, "e", sk_ASN1_TYPE_value(numbers, 1));
    sk_ASN1_TYPE_pop_free(numbers, ASN1_TYPE_free);
    return is_valid;
}

/* RFC 7518 section 6.2.1. 2.8 starts only with a NIST curve, so the size identifies the curve. */
static bool add_ec_key(struct strbuf *json, int curve_bits, const uint8_t *point, int length)
{
    const int coordinate_bytes = (length - 1) / 2;

    strbuf_format(json, ", \"kty\": \"EC\", \"crv\": \"P-%d\"", curve_bits);
    return point[0] == UNCOMPRESSED_POINT && add_number(json, "x", point + 1, coordinate_bytes) &&
           add_number(json, "y", point + 1 + coordinate_bytes, coordinate_bytes);
}

static bool add_key(struct strbuf *json, X509 *certificate)
{
    const EVP_PKEY *key = X509_get0_pubkey(certificate);
    const ASN1_BIT_STRING *encoded = X509_get0_pubkey_bitstr(certificate);

    if (!key || !add_key_id(json, certificate))
        return false;
    const uint8_t *bytes = ASN1_STRING_get0_data(encoded);
    if (EVP_PKEY_base_id(key) == EVP_PKEY_RSA)
        return add_rsa_key(json, bytes, ASN1_STRING_length(encoded));
    return EVP_PKEY_base_id(key) == EVP_PKEY_EC &&
           add_ec_key(json, EVP_PKEY_bits(key), bytes, ASN1_STRING_length(encoded));
}

static bool format_key_set(const struct admin_file *bundle, char ret_text[KEY_SET_BYTES])
{
    CLEANUP(admin_pem_free_objects) struct admin_pem_objects objects = {.key = NULL};
    struct strbuf json = strbuf_from_buffer(ret_text, KEY_SET_BYTES);
    struct err ignored_err;

    if (admin_pem_decode(bundle->data, bundle->length, &objects, &ignored_err) < 0)
        return false;
    strbuf_add(&json, "{\"keys\": [");
    for (size_t i = 0; i < objects.certificate_count; i++) {
        strbuf_add(&json, i > 0 ? ",\n  {" : "\n  {");
        if (!add_key(&json, objects.certificates[i]))
            return false;
        strbuf_add(&json, "}");
    }
    strbuf_add(&json, "\n]}\n");
    return objects.certificate_count > 0 && !json.is_truncated;
}

/* Returns NULL unless the bundle is the only source of keys. */
static const struct admin_file *find_bundle(const struct admin_target *target, struct arena *arena)
{
    const struct admin_file *config =
        admin_change_get(target->change, target->registry->params.config_path);
    const struct yaml_tree_node *root = NULL;
    struct err ignored_err;

    if (!config || yaml_tree_parse(config->data, config->length, arena, &root, &ignored_err) < 0)
        return NULL;
    const struct yaml_tree_node *token = yaml_tree_find(yaml_tree_find(root, "auth"), "token");
    const struct yaml_tree_node *path = yaml_tree_find(token, "rootcertbundle");
    return path && !yaml_tree_find(token, "jwks") ? admin_change_get(target->change, path->text)
                                                  : NULL;
}

int setup_registry_token_keys_stage(struct admin_target *target, struct err *err)
{
    char path[PATH_MAX], text[KEY_SET_BYTES];
    const struct admin_target_key keys[] = {
        {.path = "auth.token.jwks",
         .value = admin_target_format_path(target, ADMIN_REGISTRY_PROGRAM_KEY_SET, path)},
        {.path = NULL}};
    struct arena *arena = arena_new();

    if (!arena)
        return err_set(err, ENOMEM, "out of memory");
    const struct admin_file *bundle = find_bundle(target, arena);
    arena_free(arena);
    if (target->info.has_roles || !bundle || !format_key_set(bundle, text))
        return 0;
    fprintf(target->change->call->out,
            "list the token server's keys in %s too; change that file when you replace a key\n",
            path);
    const int r = admin_target_put_file(target, path, text, ADMIN_ACCESS_REGISTRY, err);
    return r < 0 ? r : admin_target_set_keys(target, keys, err);
}
