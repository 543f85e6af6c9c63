/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/certificate.h"

#include <limits.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/cleanup.h"

static void free_certificate(X509 *const *certificate)
{
    X509_free(*certificate);
    ERR_clear_error(); /* libcurl would report a leftover error as its own. */
}

/* Returns the first certificate, or NULL. The password "" keeps OpenSSL from prompting for one. */
static X509 *read_certificate(const char *bytes, size_t length_bytes)
{
    BIO *input = length_bytes <= INT_MAX ? BIO_new_mem_buf(bytes, (int)length_bytes) : NULL;
    X509 *certificate = input ? PEM_read_bio_X509(input, NULL, NULL, (char[]){""}) : NULL;

    BIO_free(input);
    return certificate;
}

int64_t certificate_read_expiry(const char *bytes, size_t length_bytes)
{
    CLEANUP(free_certificate) X509 *certificate = read_certificate(bytes, length_bytes);
    struct tm utc;

    if (!certificate || !ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &utc))
        return 0;
    const bool is_after_2037 = utc.tm_year + 1900 >= 2038;
    const time_t seconds = timegm(&utc);
    /* A 32-bit time_t cannot represent the far-future dates of certificates that never expire. */
    return seconds == -1 && is_after_2037 ? INT32_MAX : seconds;
}

/* RFC 9525 section 6.3: a wildcard matches only the first label. */
static bool matches_dns_name(const ASN1_STRING *entry, const char *name)
{
    const char *pattern = (const char *)ASN1_STRING_get0_data(entry);
    size_t length = (size_t)ASN1_STRING_length(entry);

    if (length > 2 && memcmp(pattern, "*.", 2) == 0) {
        pattern++;
        length--;
        name += strcspn(name, ".");
    }
    if (strlen(name) < length || strncasecmp(pattern, name, length) != 0)
        return false;
    return name[length] == '\0' || strcmp(name + length, ".") == 0;
}

static bool matches_host(const GENERAL_NAME *entry, const struct certificate_host *host)
{
    if (entry->type == GEN_DNS)
        return host->name ? matches_dns_name(entry->d.dNSName, host->name)
                          : !matches_dns_name(entry->d.dNSName, "localhost");
    return entry->type == GEN_IPADD && host->address_bytes > 0 &&
           (size_t)ASN1_STRING_length(entry->d.iPAddress) == host->address_bytes &&
           memcmp(ASN1_STRING_get0_data(entry->d.iPAddress), host->address, host->address_bytes) ==
               0;
}

bool certificate_lacks_host(const char *bytes, size_t length_bytes,
                            const struct certificate_host *host)
{
    CLEANUP(free_certificate) X509 *certificate = read_certificate(bytes, length_bytes);
    bool is_listed = false;

    if (!certificate)
        return false;
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++)
        is_listed |= matches_host(sk_GENERAL_NAME_value(names, i), host);
    GENERAL_NAMES_free(names);
    return !is_listed;
}

/*
 * Returns the first complete PEM block whose BEGIN line contains `label_end`, or NULL. Unlike
 * OpenSSL, Go skips a BEGIN marker that follows a byte order mark.
 */
static const char *find_pem_block(const char *text, const char *label_end)
{
    for (const char *line = text, *end; *line != '\0'; line = end + (*end == '\n')) {
        end = line + strcspn(line, "\n");
        if (strncmp(line, "-----BEGIN ", strlen("-----BEGIN ")) == 0 &&
            memmem(line, (size_t)(end - line), label_end, strlen(label_end)) &&
            strstr(end, "\n-----END "))
            return line;
    }
    return NULL;
}

/* Like Go, this ignores which key type the label names. Returns NULL if the key is damaged. */
static EVP_PKEY *read_key(const char *block)
{
    BIO *input = BIO_new_mem_buf(block, -1);
    char *label = NULL, *headers = NULL;
    unsigned char *der = NULL;
    long length = 0;
    EVP_PKEY *key = NULL;

    if (input && PEM_read_bio(input, &label, &headers, &der, &length))
        key = d2i_AutoPrivateKey(NULL, &(const unsigned char *){der}, length);
    OPENSSL_free(label);
    OPENSSL_free(headers);
    OPENSSL_clear_free(der, (size_t)length);
    BIO_free(input);
    return key;
}

const char *certificate_find_pair_problem(const char *certificate_text, const char *key_text)
{
    const char *block = find_pem_block(certificate_text, "BEGIN CERTIFICATE-----");
    const char *key_block = find_pem_block(key_text, " PRIVATE KEY-----");
    CLEANUP(free_certificate)
    X509 *certificate = block ? read_certificate(block, strlen(block)) : NULL;

    if (!certificate)
        return "the certificate is truncated, is not PEM, or follows a byte order mark";
    if (!key_block)
        return "the private key is truncated, is not PEM, or follows a byte order mark";
    if (key_block == find_pem_block(key_text, "ENCRYPTED PRIVATE KEY") ||
        strncmp(strchr(key_block, '\n'), "\nProc-Type:", strlen("\nProc-Type:")) == 0)
        return "the private key is encrypted";
    EVP_PKEY *key = read_key(key_block);
    if (!key)
        return "the private key is damaged";
    const bool is_match = X509_check_private_key(certificate, key) == 1;
    EVP_PKEY_free(key);
    return is_match ? NULL : "the private key does not match the first certificate";
}
