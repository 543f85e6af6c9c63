/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/pem.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/strbuf.h"

#define FILE_BYTES_MAX   ((size_t)1024 * 1024)
#define BEGIN_MARKER     "-----BEGIN "
#define END_MARKER       "-----END "
#define DASHES           "-----"
#define DER_TAG_SEQUENCE 0x30

static int decode_der_certificate(const unsigned char *der, size_t length,
                                  struct admin_pem_objects *objects, struct err *err)
{
    X509 *certificate = d2i_X509(NULL, &der, (long)length);

    if (!certificate)
        return err_set(err, EINVAL, "contains a damaged certificate");
    for (size_t i = 0; i < objects->certificate_count; i++) {
        if (X509_cmp(objects->certificates[i], certificate) == 0) {
            X509_free(certificate);
            return 0;
        }
    }
    if (objects->certificate_count == ADMIN_PEM_CERTIFICATES_MAX) {
        X509_free(certificate);
        return err_set(err, E2BIG, "contains more than %d certificates",
                       ADMIN_PEM_CERTIFICATES_MAX);
    }
    objects->certificates[objects->certificate_count++] = certificate;
    return 0;
}

static int decode_der_key(const unsigned char *der, size_t length,
                          struct admin_pem_objects *objects, struct err *err)
{
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &der, (long)length);

    if (!key)
        return err_set(err, EINVAL, "contains a damaged or unsupported private key");
    EVP_PKEY_free(objects->key);
    objects->key = key;
    return 0;
}

/* Decodes one PEM block. Other blocks, such as EC PARAMETERS, are skipped. */
static int decode_block(const char *label, const char *body, struct admin_pem_objects *objects,
                        struct err *err)
{
    const bool is_key = strstr(label, "PRIVATE KEY") != NULL;
    const size_t body_length = strlen(body);
    size_t length;
    int r;

    if (!is_key && strcmp(label, "CERTIFICATE") != 0 && strcmp(label, "X509 CERTIFICATE") != 0 &&
        strcmp(label, "TRUSTED CERTIFICATE") != 0)
        return 0;
    if (is_key && (string_has_prefix(label, "ENCRYPTED") || strstr(body, "Proc-Type:")))
        return err_set(err, EINVAL,
                       "contains an encrypted private key, which the registry cannot read; "
                       "decrypt it with: openssl pkey -in FILE -out NEW");
    unsigned char *der = malloc(body_length + 1);
    if (!der)
        return err_set(err, ENOMEM, "cannot be decoded: out of memory");
    if (sodium_base642bin(der, body_length, body, body_length, " \t\r\n", &length, NULL,
                          sodium_base64_VARIANT_ORIGINAL) < 0)
        r = err_set(err, EINVAL, "contains a damaged %s: invalid Base64",
                    is_key ? "private key" : "certificate");
    else if (is_key)
        r = decode_der_key(der, length, objects, err);
    else
        r = decode_der_certificate(der, length, objects, err);
    explicit_bzero(der, body_length);
    free(der);
    return r;
}

/* Splits `text` in place. The markers need not start a line, as after `cat` of unterminated files. */
static int decode_blocks(char *text, struct admin_pem_objects *objects, struct err *err)
{
    for (char *begin = strstr(text, BEGIN_MARKER); begin;) {
        char *label = begin + strlen(BEGIN_MARKER);
        char *label_end = strstr(label, DASHES);
        char *end = label_end ? strstr(label_end + strlen(DASHES), DASHES) : NULL;

        if (!end || !string_has_prefix(end, END_MARKER))
            return err_set(err, EINVAL, "is truncated: a BEGIN line has no END line");
        *label_end = *end = '\0';
        const int r = decode_block(label, label_end + strlen(DASHES), objects, err);
        if (r < 0)
            return r;
        begin = strstr(end + 1, BEGIN_MARKER);
    }
    return 0;
}

static int decode_der(const char *bytes, size_t length, struct admin_pem_objects *objects,
                      struct err *err)
{
    const unsigned char *der = (const unsigned char *)bytes;

    if (decode_der_certificate(der, length, objects, err) == 0 ||
        decode_der_key(der, length, objects, err) == 0)
        return 0;
    return err_set(err, EINVAL,
                   "is neither a certificate nor an unencrypted key; convert a PKCS #12 file with: "
                   "openssl pkcs12 -nodes -in FILE -out NEW");
}

int admin_pem_decode(const char *bytes, size_t length, struct admin_pem_objects *objects,
                     struct err *err)
{
    char *text = malloc(length + 1);
    size_t text_length = 0;
    int r = 0;

    if (!text)
        return err_set(err, ENOMEM, "cannot be decoded: out of memory");
    /* PEM is ASCII, so dropping the NULs converts UTF-16, which PowerShell writes. */
    for (size_t i = 0; i < length; i++)
        if (bytes[i] != '\0')
            text[text_length++] = bytes[i];
    text[text_length] = '\0';
    if (strstr(text, BEGIN_MARKER))
        r = decode_blocks(text, objects, err);
    else if (length > 0 && bytes[0] == DER_TAG_SEQUENCE)
        r = decode_der(bytes, length, objects, err);
    explicit_bzero(text, length);
    free(text);
    return r;
}

int admin_pem_decode_pair(const char *certificate, const char *key,
                          struct admin_pem_objects *objects, struct err *err)
{
    const int r =
        certificate ? admin_pem_decode(certificate, strlen(certificate), objects, err) : 0;

    return r == 0 && key ? admin_pem_decode(key, strlen(key), objects, err) : r;
}

struct admin_pem_objects admin_pem_decode_leniently(const char *certificate, const char *key)
{
    struct admin_pem_objects objects = {.key = NULL};
    struct err ignored_err;

    (void)admin_pem_decode_pair(certificate, key, &objects, &ignored_err);
    return objects;
}

void admin_pem_free_objects(struct admin_pem_objects *objects)
{
    for (size_t i = 0; i < objects->certificate_count; i++)
        X509_free(objects->certificates[i]);
    EVP_PKEY_free(objects->key);
    *objects = (struct admin_pem_objects){.key = NULL};
}

/* Frees `bio`. Returns a copy of its contents if `is_complete`, or NULL. */
static char *take_text(BIO *bio, bool is_complete)
{
    char *data = NULL;
    const long length = is_complete ? BIO_get_mem_data(bio, &data) : 0;
    char *text = data ? strndup(data, (size_t)length) : NULL;

    BIO_free(bio);
    return text;
}

static char *encode_certificates(const struct admin_pem_objects *objects)
{
    BIO *bio = BIO_new(BIO_s_mem());
    bool is_complete = bio != NULL;

    for (size_t i = 0; is_complete && i < objects->certificate_count; i++)
        is_complete = PEM_write_bio_X509(bio, objects->certificates[i]);
    return take_text(bio, is_complete);
}

static char *encode_key(EVP_PKEY *key)
{
    BIO *bio = BIO_new(BIO_s_mem());

    return take_text(bio, bio && PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL));
}

int admin_pem_encode_pair(const struct admin_pem_objects *objects, struct admin_pem_pair *pair,
                          struct err *err)
{
    struct admin_pem_pair encoded = {encode_certificates(objects), encode_key(objects->key)};

    if (!encoded.certificate || !encoded.key) {
        admin_pem_free_pair(&encoded);
        return err_set(err, ENOMEM, "cannot encode the certificate and its key");
    }
    admin_pem_free_pair(pair);
    *pair = encoded;
    return 0;
}

void admin_pem_free_pair(struct admin_pem_pair *pair)
{
    if (pair->key)
        explicit_bzero(pair->key, strlen(pair->key));
    free(pair->key);
    free(pair->certificate);
    *pair = (struct admin_pem_pair){NULL, NULL};
}

time_t admin_pem_get_time(const ASN1_TIME *time)
{
    struct tm utc;

    return ASN1_TIME_to_tm(time, &utc) ? timegm(&utc) : 0;
}

/* Moves a certificate towards the front and keeps the order of the others. */
static void move_certificate(struct admin_pem_objects *objects, size_t from, size_t to)
{
    X509 *certificate = objects->certificates[from];

    for (size_t i = from; i > to; i--)
        objects->certificates[i] = objects->certificates[i - 1];
    objects->certificates[to] = certificate;
}

/*
 * Moves the key's certificate to the front, where the registry expects it. If the key has several,
 * the one that expires last is used. Returns false if it has none.
 */
static bool move_leaf_to_front(struct admin_pem_objects *objects)
{
    const X509 *leaf = NULL;

    for (size_t i = 0; i < objects->certificate_count; i++) {
        const X509 *candidate = objects->certificates[i];

        if (X509_check_private_key(candidate, objects->key) != 1 ||
            (leaf &&
             ASN1_TIME_compare(X509_get0_notAfter(candidate), X509_get0_notAfter(leaf)) <= 0))
            continue;
        leaf = candidate;
        move_certificate(objects, i, 0);
    }
    return leaf != NULL;
}

/* Puts each issuer after its subject. Other certificates, such as cross-signed ones, come last. */
static void sort_issuers(struct admin_pem_objects *objects)
{
    for (size_t next = 1; next < objects->certificate_count; next++) {
        size_t i = next;

        while (i < objects->certificate_count &&
               X509_check_issued(objects->certificates[i], objects->certificates[next - 1]) !=
                   X509_V_OK)
            i++;
        if (i == objects->certificate_count)
            return;
        move_certificate(objects, i, next);
    }
}

static int decode_file(const char *path, struct admin_pem_objects *objects, struct err *err)
{
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};
    struct err cause;
    int r = file_read(path, FILE_BYTES_MAX, &file, &cause);

    if (r == 0) {
        r = admin_pem_decode(file.bytes, file.length_bytes, objects, &cause);
        explicit_bzero(file.bytes, file.length_bytes);
    }
    return r < 0 ? err_set(err, -r, "%s %s", path, cause.text) : 0;
}

int admin_pem_read_pair(const char *certificate_path, const char *key_path,
                        struct admin_pem_pair *ret_pair, struct err *err)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects objects = {.key = NULL};
    int r = decode_file(certificate_path, &objects, err);

    *ret_pair = (struct admin_pem_pair){NULL, NULL};
    if (r == 0)
        r = decode_file(key_path, &objects, err);
    if (r < 0)
        return r;
    if (objects.certificate_count == 0)
        return err_set(err, EINVAL, "%s contains no certificate in PEM or DER format",
                       certificate_path);
    if (!objects.key)
        return err_set(err, EINVAL, "%s contains no private key", key_path);
    if (!move_leaf_to_front(&objects))
        return err_set(err, EINVAL, "the private key in %s does not match a certificate in %s",
                       key_path, certificate_path);
    sort_issuers(&objects);
    return admin_pem_encode_pair(&objects, ret_pair, err);
}
