/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/certificate.h"

#include <arpa/inet.h>
#include <limits.h>
#include <string.h>
#include <strings.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/cleanup.h"
#include "base/net/ca_store.h"
#include "base/strbuf.h"

#define WARNING_MAX_S   (21 * 24 * 3600)
#define WARNING_PERCENT 35

#define RSA_BITS_MIN           2048
#define CHAIN_CERTIFICATES_MAX 16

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

static int64_t get_seconds(const ASN1_TIME *time)
{
    struct tm utc;

    if (!ASN1_TIME_to_tm(time, &utc))
        return 0;
    const bool is_after_2037 = utc.tm_year + 1900 >= 2038;
    const time_t seconds = timegm(&utc);
    /* A 32-bit time_t cannot represent the far-future dates of certificates that never expire. */
    return seconds == -1 && is_after_2037 ? INT32_MAX : seconds;
}

int64_t certificate_read_expiry(const char *bytes, size_t length_bytes)
{
    CLEANUP(free_certificate) X509 *certificate = read_certificate(bytes, length_bytes);

    return certificate ? get_seconds(X509_get0_notAfter(certificate)) : 0;
}

int64_t certificate_read_lifetime(const char *bytes, size_t length_bytes)
{
    CLEANUP(free_certificate) X509 *certificate = read_certificate(bytes, length_bytes);

    if (!certificate)
        return 0;
    return get_seconds(X509_get0_notAfter(certificate)) -
           get_seconds(X509_get0_notBefore(certificate));
}

int64_t certificate_read_previous_ca_expiry(const char *ca, const char *chain)
{
    const char *rest = strstr(ca, "-----END CERTIFICATE-----");
    CLEANUP(free_certificate) X509 *previous = rest ? read_certificate(rest, strlen(rest)) : NULL;
    CLEANUP(free_certificate)
    X509 *server = previous ? read_certificate(chain, strlen(chain)) : NULL;

    if (!server || X509_check_issued(previous, server) != X509_V_OK)
        return 0;
    return get_seconds(X509_get0_notAfter(previous));
}

int64_t certificate_get_warning_s(int64_t lifetime_s)
{
    const int64_t share_s = lifetime_s * WARNING_PERCENT / 100;

    return lifetime_s > 0 && share_s < WARNING_MAX_S ? share_s : WARNING_MAX_S;
}

int64_t certificate_get_urgent_warning_s(int64_t lifetime_s)
{
    return certificate_get_warning_s(lifetime_s) / 3;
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

static bool has_host(const X509 *certificate, const struct certificate_host *host)
{
    bool is_listed = false;
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++)
        is_listed |= matches_host(sk_GENERAL_NAME_value(names, i), host);
    GENERAL_NAMES_free(names);
    return is_listed;
}

bool certificate_lacks_host(const char *bytes, size_t length_bytes,
                            const struct certificate_host *host)
{
    CLEANUP(free_certificate) X509 *certificate = read_certificate(bytes, length_bytes);

    return certificate && !has_host(certificate, host);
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

static bool is_nist_curve(X509 *leaf)
{
    X509_ALGOR *algorithm = NULL;
    const void *curve = NULL;
    int type = V_ASN1_UNDEF;

    if (X509_PUBKEY_get0_param(NULL, NULL, NULL, &algorithm, X509_get_X509_PUBKEY(leaf)))
        X509_ALGOR_get0(NULL, &type, &curve, algorithm);
    const int nid = type == V_ASN1_OBJECT ? OBJ_obj2nid(curve) : NID_undef;
    return nid == NID_X9_62_prime256v1 || nid == NID_secp384r1 || nid == NID_secp521r1;
}

/* The registry uses Go's crypto/tls, which supports fewer keys than OpenSSL. */
static bool is_key_supported(X509 *leaf)
{
    const int type = EVP_PKEY_base_id(X509_get0_pubkey(leaf));

    return type == EVP_PKEY_RSA || type == EVP_PKEY_ED25519 ||
           (type == EVP_PKEY_EC && is_nist_curve(leaf));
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
    if (!is_match)
        return "the private key does not match the first certificate";
    return is_key_supported(certificate)
               ? NULL
               : "unsupported key: use RSA, ECDSA with P-256, P-384 or P-521, or Ed25519";
}

const char *certificate_format_time(time_t time, char text[CERTIFICATE_TIME_BYTES])
{
    struct tm utc;

    if (!gmtime_r(&time, &utc) ||
        !strftime(text, CERTIFICATE_TIME_BYTES, "%Y-%m-%dT%H:%M:%SZ", &utc))
        text[0] = '\0';
    return text;
}

bool certificate_has_intermediate(const char *chain)
{
    BIO *input = BIO_new_mem_buf(chain, -1);
    X509 *leaf = input ? PEM_read_bio_X509(input, NULL, NULL, (char[]){""}) : NULL;
    X509 *issuer = leaf ? PEM_read_bio_X509(input, NULL, NULL, (char[]){""}) : NULL;
    const bool is_intermediate = issuer && !(X509_get_extension_flags(issuer) & EXFLAG_SS);

    X509_free(issuer);
    X509_free(leaf);
    BIO_free(input);
    ERR_clear_error();
    return is_intermediate;
}

bool certificate_format_pin(const char *chain, char pin[CERTIFICATE_PIN_BYTES])
{
    CLEANUP(free_certificate) X509 *certificate = read_certificate(chain, strlen(chain));
    unsigned char *der = NULL, digest[SHA256_DIGEST_LENGTH];
    const int length = certificate ? i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der) : 0;
    const bool has_digest = length > 0 && SHA256(der, (size_t)length, digest);

    OPENSSL_free(der);
    if (has_digest)
        EVP_EncodeBlock((unsigned char *)stpcpy(pin, "sha256//"), digest, sizeof(digest));
    return has_digest;
}

#define REPORT(report, new_verdict, ...)                                                           \
    ((report)->verdict = (new_verdict),                                                            \
     strbuf_format_message((report)->reason, sizeof((report)->reason), __VA_ARGS__))

/* Lets the verification continue if the only fault is an unknown root. */
static int tolerate_unknown_root(int is_valid, X509_STORE_CTX *context)
{
    const int error = X509_STORE_CTX_get_error(context);

    return is_valid || error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
           error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
           error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT;
}

static void report_chain_error(X509_STORE_CTX *context, struct certificate_report *report)
{
    const X509 *certificate = X509_STORE_CTX_get_current_cert(context);
    const int error = X509_STORE_CTX_get_error(context);
    const bool is_leaf = X509_STORE_CTX_get_error_depth(context) == 0;
    const char *subject = is_leaf ? "" : "has an issuer that ";
    char time[CERTIFICATE_TIME_BYTES];

    if (error == X509_V_ERR_CERT_HAS_EXPIRED)
        REPORT(report, is_leaf ? CERTIFICATE_EXPIRED : CERTIFICATE_REJECTED, "%sexpired at %s",
               subject,
               certificate_format_time(get_seconds(X509_get0_notAfter(certificate)), time));
    else if (error == X509_V_ERR_CERT_NOT_YET_VALID)
        REPORT(report, CERTIFICATE_REJECTED, "%sis not valid before %s", subject,
               certificate_format_time(get_seconds(X509_get0_notBefore(certificate)), time));
    else
        REPORT(report, CERTIFICATE_REJECTED, "has an invalid chain: %s",
               X509_verify_cert_error_string(error));
}

static bool has_issuer_url(const X509 *leaf)
{
    AUTHORITY_INFO_ACCESS *entries = X509_get_ext_d2i(leaf, NID_info_access, NULL, NULL);
    bool has_url = false;

    for (int i = 0; i < sk_ACCESS_DESCRIPTION_num(entries); i++)
        has_url |=
            OBJ_obj2nid(sk_ACCESS_DESCRIPTION_value(entries, i)->method) == NID_ad_ca_issuers;
    AUTHORITY_INFO_ACCESS_free(entries);
    return has_url;
}

/*
 * An unknown issuer may be a private root that the clients have. But a public CA, which embeds
 * timestamps (RFC 6962 section 3.3), always signs with an intermediate, and so do most CAs that
 * publish their certificate's URL (RFC 5280 section 4.2.2.1). Container clients fetch no URL.
 */
static void check_unknown_issuer(const X509 *leaf, int count, struct certificate_report *report)
{
    if (count > 1 || X509_get_ext_by_NID(leaf, NID_ct_precert_scts, -1) >= 0)
        REPORT(report, CERTIFICATE_REJECTED, CERTIFICATE_INCOMPLETE_CHAIN_REASON);
    else if (has_issuer_url(leaf))
        REPORT(report, CERTIFICATE_DOUBTFUL, CERTIFICATE_INCOMPLETE_CHAIN_REASON);
}

static void verify_chain_against(STACK_OF(X509) * chain, struct ca_store trusted, time_t now,
                                 struct certificate_report *report)
{
    X509 *leaf = sk_X509_value(chain, 0);
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();

    /* A failure leaves the root unknown, which is tolerated. */
    if (store)
        (void)X509_STORE_load_locations(store, trusted.bundle, trusted.directory);
    if (store && context && X509_STORE_CTX_init(context, store, leaf, chain)) {
        X509_STORE_CTX_set_time(context, 0, now);
        /* Without this flag, the dates of the last certificate are checked only if it is a root. */
        X509_STORE_CTX_set_flags(context, X509_V_FLAG_PARTIAL_CHAIN);
        X509_STORE_CTX_set_verify_cb(context, tolerate_unknown_root);
        if (X509_verify_cert(context) != 1)
            report_chain_error(context, report);
        else if (sk_X509_num(X509_STORE_CTX_get0_chain(context)) == 1 &&
                 X509_STORE_CTX_get_error(context) == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY)
            check_unknown_issuer(leaf, sk_X509_num(chain), report);
    }
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
}

/*
 * A directory is searched by hash, whereas parsing a bundle stalls reghad. So a host that has only
 * a bundle loads it only to confirm a fault.
 */
static void verify_chain(STACK_OF(X509) * chain, time_t now, struct certificate_report *report)
{
    const struct ca_store host = ca_store_find();
    const struct certificate_report initial = *report;

    verify_chain_against(chain, (struct ca_store){.directory = host.directory}, now, report);
    if (host.directory || report->verdict == initial.verdict)
        return;
    *report = initial;
    verify_chain_against(chain, host, now, report);
}

static void verify_leaf(X509 *leaf, const struct certificate_host *host,
                        struct certificate_report *report)
{
    EVP_PKEY *key = X509_get0_pubkey(leaf);
    char address[INET6_ADDRSTRLEN];

    if (X509_get_ext_by_NID(leaf, NID_subject_alt_name, -1) < 0)
        REPORT(report, CERTIFICATE_REJECTED, "has no subjectAltName");
    else if (!(X509_get_extended_key_usage(leaf) & (XKU_SSL_SERVER | XKU_ANYEKU)))
        REPORT(report, CERTIFICATE_REJECTED,
               "is not for servers: its extendedKeyUsage lacks serverAuth");
    else if (host && !has_host(leaf, host))
        REPORT(report, CERTIFICATE_REJECTED, "has no subjectAltName for %s",
               host->name
                   ? host->name
                   : inet_ntop(host->address_bytes == sizeof(struct in_addr) ? AF_INET : AF_INET6,
                               host->address, address, sizeof(address)));
    else if (X509_get_signature_nid(leaf) == NID_sha1WithRSAEncryption ||
             X509_get_signature_nid(leaf) == NID_ecdsa_with_SHA1)
        REPORT(report, CERTIFICATE_DOUBTFUL, "is signed with SHA-1");
    else if (key && EVP_PKEY_base_id(key) == EVP_PKEY_RSA && EVP_PKEY_bits(key) < RSA_BITS_MIN)
        REPORT(report, CERTIFICATE_DOUBTFUL, "has an RSA key of less than %d bits", RSA_BITS_MIN);
}

struct certificate_report certificate_verify(const char *text, time_t now,
                                             const struct certificate_host *host)
{
    struct certificate_report report = {.verdict = CERTIFICATE_ACCEPTED}, leaf_report = report;
    STACK_OF(X509) *chain = sk_X509_new_reserve(NULL, CHAIN_CERTIFICATES_MAX);
    BIO *input = BIO_new_mem_buf(text, -1);
    X509 *next;

    while (chain && input && sk_X509_num(chain) < CHAIN_CERTIFICATES_MAX &&
           (next = PEM_read_bio_X509(input, NULL, NULL, (char[]){""})))
        sk_X509_push(chain, next);
    if (sk_X509_num(chain) > 0) {
        verify_chain(chain, now, &report);
        verify_leaf(sk_X509_value(chain, 0), host, &leaf_report);
    }
    sk_X509_pop_free(chain, X509_free);
    BIO_free(input);
    ERR_clear_error();
    return leaf_report.verdict > report.verdict ? leaf_report : report;
}
