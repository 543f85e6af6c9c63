/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/token.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <json.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/digest.h"

#define COORDINATE_BYTES 32 /* Of the curve P-256. */
#define BACKDATE_S       3600 /* The registry that checks a token may run on a node with another clock. */

/* Returns allocated base64, or NULL. */
static char *encode(const void *bytes, size_t length, int variant)
{
    const size_t size_bytes = sodium_base64_encoded_len(length, variant);
    char *text = malloc(size_bytes);

    return text ? sodium_bin2base64(text, size_bytes, bytes, length, variant) : NULL;
}

static char *encode_part(const void *bytes, size_t length)
{
    return encode(bytes, length, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

static char *encode_header(X509 *certificate)
{
    unsigned char *der = NULL;
    const int length = i2d_X509(certificate, &der);
    CLEANUP(cleanup_free_string)
    char *text = length > 0 ? encode(der, (size_t)length, sodium_base64_VARIANT_ORIGINAL) : NULL;
    char *json;

    OPENSSL_free(der);
    if (!text || asprintf(&json, "{\"typ\":\"JWT\",\"alg\":\"ES256\",\"x5c\":[\"%s\"]}", text) < 0)
        return NULL;
    char *header = encode_part(json, strlen(json));
    free(json);
    return header;
}

static bool is_p256_key_of(EVP_PKEY *key, X509 *certificate)
{
    return EVP_PKEY_base_id(key) == EVP_PKEY_EC && EVP_PKEY_bits(key) == 8 * COORDINATE_BYTES &&
           X509_check_private_key(certificate, key) == 1;
}

int issuer_token_load_signer(const char *pem, struct issuer_signer *ret_signer, struct err *err)
{
    char no_password[] = ""; /* Keeps OpenSSL from prompting for one. */
    BIO *bio = BIO_new_mem_buf(pem, -1);
    EVP_PKEY *key = bio ? PEM_read_bio_PrivateKey(bio, NULL, NULL, no_password) : NULL;
    X509 *certificate =
        key && BIO_reset(bio) > 0 ? PEM_read_bio_X509(bio, NULL, NULL, no_password) : NULL;

    *ret_signer = (struct issuer_signer){.key = key};
    if (certificate && is_p256_key_of(key, certificate))
        ret_signer->header = encode_header(certificate);
    X509_free(certificate);
    BIO_free(bio);
    if (!ret_signer->header)
        return err_set(err, ENOKEY,
                       "auth.token.signingkey must hold a P-256 key and its "
                       "certificate; run reghactl user rotate-key");
    char digest[DIGEST_TEXT_BYTES];
    digest_compute(ret_signer->header, strlen(ret_signer->header), digest);
    memcpy(ret_signer->key_id, digest, ISSUER_KEY_ID_BYTES - 1);
    return 0;
}

void issuer_token_free_signer(struct issuer_signer *signer)
{
    EVP_PKEY_free(signer->key);
    free(signer->header);
}

void issuer_token_read_key_id(const char *pem, char ret_key_id[ISSUER_KEY_ID_BYTES])
{
    CLEANUP(issuer_token_free_signer) struct issuer_signer signer = {.key = NULL};
    struct err ignored_err;

    (void)issuer_token_load_signer(pem, &signer, &ignored_err);
    memcpy(ret_key_id, signer.key_id, ISSUER_KEY_ID_BYTES);
}

static void add_string(struct json_object *object, const char *name, const char *value)
{
    json_object_object_add(object, name, json_object_new_string(value));
}

static struct json_object *describe_access(const struct issuer_scopes *scopes)
{
    struct json_object *list = json_object_new_array();

    for (const struct issuer_scope *scope = scopes->items; scope < scopes->items + scopes->count;
         scope++) {
        if (scope->actions == 0)
            continue;
        struct json_object *item = json_object_new_object(), *actions = json_object_new_array();
        for (unsigned action = 1; action <= scope->actions; action <<= 1)
            if (scope->actions & action)
                json_object_array_add(actions,
                                      json_object_new_string(issuer_scope_get_action_name(action)));
        add_string(item, "type",
                   scope->actions == ISSUER_ACTION_CATALOG ? "registry" : "repository");
        add_string(item, "name", scope->name);
        json_object_object_add(item, "actions", actions);
        json_object_array_add(list, item);
    }
    return list;
}

static char *encode_claims(const char *user, const struct issuer_scopes *scopes,
                           uint32_t lifetime_s)
{
    struct json_object *claims = json_object_new_object();
    const int64_t now_s = time(NULL);

    add_string(claims, "iss", ISSUER_NAME);
    add_string(claims, "aud", ISSUER_NAME);
    add_string(claims, "sub", user);
    json_object_object_add(claims, "iat", json_object_new_int64(now_s));
    json_object_object_add(claims, "nbf", json_object_new_int64(now_s - BACKDATE_S));
    json_object_object_add(claims, "exp", json_object_new_int64(now_s + lifetime_s));
    json_object_object_add(claims, "access", describe_access(scopes));
    const char *json = json_object_to_json_string_ext(claims, JSON_C_TO_STRING_PLAIN);
    char *part = json ? encode_part(json, strlen(json)) : NULL;
    json_object_put(claims);
    return part;
}

/* OpenSSL writes DER, but a token has the two numbers side by side (RFC 7518 section 3.4). */
static char *encode_signature(EVP_PKEY *key, const char *text)
{
    unsigned char der[2 * COORDINATE_BYTES + 16], numbers[2 * COORDINATE_BYTES];
    const unsigned char *cursor = der;
    size_t length = sizeof(der);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    const bool is_signed =
        context && EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
        EVP_DigestSign(context, der, &length, (const unsigned char *)text, strlen(text)) == 1;
    ECDSA_SIG *signature = is_signed ? d2i_ECDSA_SIG(NULL, &cursor, (long)length) : NULL;
    const bool is_converted =
        signature && BN_bn2binpad(ECDSA_SIG_get0_r(signature), numbers, COORDINATE_BYTES) > 0 &&
        BN_bn2binpad(ECDSA_SIG_get0_s(signature), numbers + COORDINATE_BYTES, COORDINATE_BYTES) > 0;

    ECDSA_SIG_free(signature);
    EVP_MD_CTX_free(context);
    return is_converted ? encode_part(numbers, sizeof(numbers)) : NULL;
}

/* Returns the allocated text "HEAD.PART", or NULL if either is NULL. Frees `part`. */
static char *join(const char *head, char *part)
{
    char *text = NULL;

    if (head && part && asprintf(&text, "%s.%s", head, part) < 0)
        text = NULL;
    free(part);
    return text;
}

char *issuer_token_sign(const struct issuer_signer *signer, const char *user,
                        const struct issuer_scopes *scopes, uint32_t lifetime_s)
{
    CLEANUP(cleanup_free_string)
    char *content = join(signer->header, encode_claims(user, scopes, lifetime_s));

    return content ? join(content, encode_signature(signer->key, content)) : NULL;
}

char *issuer_token_sign_once(const char *pem, const char *user, const char *repository,
                             unsigned actions)
{
    const uint32_t lifetime_s = 60;
    CLEANUP(issuer_token_free_signer) struct issuer_signer signer = {.key = NULL};
    struct issuer_scopes scopes = {.count = 1, .items = {{.actions = actions}}};
    struct err ignored_err;

    snprintf(scopes.items[0].name, sizeof(scopes.items[0].name), "%s", repository);
    if (issuer_token_load_signer(pem, &signer, &ignored_err) < 0)
        return NULL;
    return issuer_token_sign(&signer, user, &scopes, lifetime_s);
}
