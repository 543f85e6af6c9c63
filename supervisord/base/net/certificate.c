/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/certificate.h"

#include <stdbool.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define PEM_BEGIN "-----BEGIN CERTIFICATE-----"

/* Maximum size of a decoded certificate; enough for several hundred host names. */
#define DER_BYTES_MAX 16384
/* Longer than an Ed25519 key, whose random bytes could look like the start of an RSA key. */
#define RSA_PUBLIC_KEY_BYTES_MIN 64

enum tag {
    DER_TAG_INTEGER = 0x02,
    DER_TAG_BIT_STRING = 0x03,
    DER_TAG_OCTET_STRING = 0x04,
    DER_TAG_OBJECT_ID = 0x06,
    DER_TAG_UTC_TIME = 0x17,
    DER_TAG_GENERALIZED_TIME = 0x18,
    DER_TAG_SEQUENCE = 0x30,
    DER_TAG_DNS_NAME = 0x82,
    DER_TAG_IP_ADDRESS = 0x87,
    DER_TAG_VERSION = 0xa0,
    DER_TAG_EC_PUBLIC_KEY = 0xa1,
    DER_TAG_EXTENSIONS = 0xa3,
};

/* The unread part of a DER value. */
struct der {
    const uint8_t *pos;
    const uint8_t *end;
};

static const char *find_end_of_substring(const char *bytes, size_t length_bytes, const char *text)
{
    const char *const found =
        length_bytes > 0 ? memmem(bytes, length_bytes, text, strlen(text)) : NULL;

    return found ? found + strlen(text) : NULL;
}

/* Returns the value of a Base64 digit, or 64 if it is not one. */
static unsigned decode_base64_digit(char byte)
{
    if (byte >= 'A' && byte <= 'Z')
        return (unsigned)(byte - 'A');
    if (byte >= 'a' && byte <= 'z')
        return (unsigned)(byte - 'a') + 26;
    if (byte >= '0' && byte <= '9')
        return (unsigned)(byte - '0') + 52;
    return byte == '+' ? 62 : byte == '/' ? 63 : 64;
}

/*
 * Decodes Base64 up to the next '-' (the PEM end line), or until `der` is full. Returns the number
 * of decoded bytes.
 */
static size_t decode_base64(const char *text, const char *end, uint8_t der[DER_BYTES_MAX])
{
    uint32_t bits = 0;
    size_t bit_count = 0, length = 0;

    for (; text < end && *text != '-' && length < DER_BYTES_MAX; text++) {
        const unsigned digit = decode_base64_digit(*text);
        if (digit == 64)
            continue;
        bits = bits << 6 | digit;
        bit_count += 6;
        if (bit_count >= 8) {
            bit_count -= 8;
            der[length++] = (uint8_t)(bits >> bit_count);
        }
    }
    return length;
}

/*
 * Reads the next value from `from`, truncated at the end of the input. Returns false if its tag is
 * not `tag`.
 */
static bool der_read(struct der *from, uint8_t tag, struct der *ret_value)
{
    size_t length, length_octets;

    if (from->end - from->pos < 2 || from->pos[0] != tag)
        return false;
    length = from->pos[1];
    from->pos += 2;
    if (length >= 0x80) {
        length_octets = length & 0x7f;
        if (length_octets == 0 || length_octets > 3 ||
            (size_t)(from->end - from->pos) < length_octets)
            return false;
        for (length = 0; length_octets > 0; length_octets--)
            length = length << 8 | *from->pos++;
    }
    /* The value is truncated, so use only the bytes that are present. */
    if ((size_t)(from->end - from->pos) < length)
        length = (size_t)(from->end - from->pos);
    *ret_value = (struct der){from->pos, from->pos + length};
    from->pos += length;
    return true;
}

/* Parses an ASN.1 UTCTime (YYMMDDhhmmssZ) or GeneralizedTime (YYYYMMDDhhmmssZ) to Unix time. */
static int64_t parse_asn1_time(const struct der *time, bool is_generalized_time)
{
    int64_t fields[7];
    const size_t digit_pair_count = is_generalized_time ? 7 : 6;

    if ((size_t)(time->end - time->pos) < 2 * digit_pair_count)
        return 0;
    for (size_t i = 0; i < digit_pair_count; i++) {
        const uint8_t tens_digit = time->pos[2 * i], ones_digit = time->pos[2 * i + 1];
        if (tens_digit < '0' || tens_digit > '9' || ones_digit < '0' || ones_digit > '9')
            return 0;
        fields[i] = (tens_digit - '0') * 10 + (ones_digit - '0');
    }
    const int64_t *fields_after_year = fields + (is_generalized_time ? 2 : 1);
    const int64_t year = is_generalized_time ? fields[0] * 100 + fields[1]
                                             : fields[0] + (fields[0] < 50 ? 2000 : 1900);
    struct tm utc = {.tm_year = (int)year - 1900,
                     .tm_mon = (int)fields_after_year[0] - 1,
                     .tm_mday = (int)fields_after_year[1],
                     .tm_hour = (int)fields_after_year[2],
                     .tm_min = (int)fields_after_year[3],
                     .tm_sec = (int)fields_after_year[4]};
    const time_t seconds = timegm(&utc);

    /* A 32-bit time_t cannot represent the far-future dates of certificates that never expire. */
    return seconds == -1 && year >= 2038 ? INT32_MAX : seconds;
}

int64_t certificate_read_expiry(const char *bytes, size_t length_bytes)
{
    const char *text = find_end_of_substring(bytes, length_bytes, PEM_BEGIN);
    uint8_t der_bytes[DER_BYTES_MAX];
    struct der der_input, certificate, tbs_certificate, validity, value;

    if (!text)
        return 0;
    der_input =
        (struct der){der_bytes, der_bytes + decode_base64(text, bytes + length_bytes, der_bytes)};
    if (!der_read(&der_input, DER_TAG_SEQUENCE, &certificate) ||
        !der_read(&certificate, DER_TAG_SEQUENCE, &tbs_certificate))
        return 0;
    if (tbs_certificate.pos < tbs_certificate.end && *tbs_certificate.pos == DER_TAG_VERSION)
        (void)der_read(&tbs_certificate, DER_TAG_VERSION, &value);
    /*
     * Skip the serial number, signature algorithm and issuer, and then notBefore, which may be a
     * UTCTime or a GeneralizedTime.
     */
    if (!der_read(&tbs_certificate, DER_TAG_INTEGER, &value) ||
        !der_read(&tbs_certificate, DER_TAG_SEQUENCE, &value) ||
        !der_read(&tbs_certificate, DER_TAG_SEQUENCE, &value) ||
        !der_read(&tbs_certificate, DER_TAG_SEQUENCE, &validity) ||
        (!der_read(&validity, DER_TAG_UTC_TIME, &value) &&
         !der_read(&validity, DER_TAG_GENERALIZED_TIME, &value)))
        return 0;
    if (der_read(&validity, DER_TAG_UTC_TIME, &value))
        return parse_asn1_time(&value, false);
    return der_read(&validity, DER_TAG_GENERALIZED_TIME, &value) ? parse_asn1_time(&value, true)
                                                                 : 0;
}

/* Reads the next value with this tag, skipping others. */
static bool der_find_tag(struct der *from, uint8_t tag, struct der *ret_value)
{
    while (from->pos < from->end && *from->pos != tag)
        if (!der_read(from, *from->pos, ret_value))
            return false;
    return der_read(from, tag, ret_value);
}

static bool der_equals(struct der value, const void *bytes, size_t length_bytes)
{
    return (size_t)(value.end - value.pos) == length_bytes &&
           memcmp(value.pos, bytes, length_bytes) == 0;
}

static bool find_subject_alt_names(struct der tbs_certificate, struct der *ret_names)
{
    static const uint8_t subject_alt_name_oid[] = {0x55, 0x1d, 0x11};
    struct der wrapper_value, extensions, extension, id;

    if (!der_find_tag(&tbs_certificate, DER_TAG_EXTENSIONS, &wrapper_value) ||
        !der_read(&wrapper_value, DER_TAG_SEQUENCE, &extensions))
        return false;
    while (der_read(&extensions, DER_TAG_SEQUENCE, &extension))
        if (der_read(&extension, DER_TAG_OBJECT_ID, &id) &&
            der_equals(id, subject_alt_name_oid, sizeof(subject_alt_name_oid)))
            return der_find_tag(&extension, DER_TAG_OCTET_STRING, &wrapper_value) &&
                   der_read(&wrapper_value, DER_TAG_SEQUENCE, ret_names);
    return false;
}

/* RFC 9525 section 6.3: a wildcard matches only the first label. */
static bool dns_name_matches_pattern(struct der pattern, const char *name)
{
    if (pattern.end - pattern.pos > 2 && memcmp(pattern.pos, "*.", 2) == 0) {
        pattern.pos++;
        while (*name != '.' && *name != '\0')
            name++;
    }
    const size_t length = (size_t)(pattern.end - pattern.pos);
    if (strlen(name) < length || strncasecmp((const char *)pattern.pos, name, length) != 0)
        return false;
    return name[length] == '\0' || strcmp(name + length, ".") == 0;
}

static bool alt_names_contain_host(struct der names, const struct certificate_host *host)
{
    struct der remaining_names = names, value;

    while (der_find_tag(&remaining_names, DER_TAG_DNS_NAME, &value))
        if (host->name ? dns_name_matches_pattern(value, host->name)
                       : !dns_name_matches_pattern(value, "localhost"))
            return true;
    while (host->address_bytes > 0 && der_find_tag(&names, DER_TAG_IP_ADDRESS, &value))
        if (der_equals(value, host->address, host->address_bytes))
            return true;
    return false;
}

bool certificate_lacks_host(const char *bytes, size_t length_bytes,
                            const struct certificate_host *host)
{
    const char *text = find_end_of_substring(bytes, length_bytes, PEM_BEGIN);
    uint8_t der_bytes[DER_BYTES_MAX];
    struct der der_input, certificate, tbs_certificate, names;

    if (!text)
        return false;
    der_input =
        (struct der){der_bytes, der_bytes + decode_base64(text, bytes + length_bytes, der_bytes)};
    /*
     * If nothing follows the signed part (tbsCertificate), the certificate may be truncated, so do
     * not report the host as missing.
     */
    if (!der_read(&der_input, DER_TAG_SEQUENCE, &certificate) ||
        !der_read(&certificate, DER_TAG_SEQUENCE, &tbs_certificate) ||
        certificate.pos == certificate.end)
        return false;
    return !find_subject_alt_names(tbs_certificate, &names) || !alt_names_contain_host(names, host);
}

/*
 * Returns the body of the first complete PEM block whose BEGIN line ends with `label_end`, or NULL.
 * Like Go, it skips a BEGIN marker that does not start a line.
 */
static const char *find_pem_body(const char *text, const char *label_end)
{
    for (const char *line = text, *body; *line != '\0'; line = body + (*body == '\n')) {
        const size_t length = strcspn(line, "\n");

        body = line + length;
        if (strncmp(line, "-----BEGIN ", strlen("-----BEGIN ")) == 0 &&
            find_end_of_substring(line, length, label_end) && strstr(body, "\n-----END "))
            return body;
    }
    return NULL;
}

/* Decodes a PEM body and returns the content of its outer SEQUENCE. */
static bool read_pem_sequence(const char *body, uint8_t bytes[DER_BYTES_MAX], struct der *ret_value)
{
    struct der input = {bytes, bytes + decode_base64(body, body + strlen(body), bytes)};

    return der_read(&input, DER_TAG_SEQUENCE, ret_value);
}

/* Finds subjectPublicKey, after the signature algorithm, issuer, validity and subject. */
static bool find_public_key(struct der certificate, struct der *ret_key)
{
    struct der tbs_certificate, value;

    if (!der_read(&certificate, DER_TAG_SEQUENCE, &tbs_certificate) ||
        certificate.pos == certificate.end)
        return false;
    for (int i = 0; i < 5; i++)
        if (!der_find_tag(&tbs_certificate, DER_TAG_SEQUENCE, &value))
            return false;
    return der_find_tag(&value, DER_TAG_BIT_STRING, ret_key) && ret_key->pos < ret_key->end;
}

static bool der_contains(struct der value, struct der part)
{
    return memmem(value.pos, (size_t)(value.end - value.pos), part.pos,
                  (size_t)(part.end - part.pos)) != NULL;
}

/* Sources: RFC 8017 appendix A.1 (RSA), RFC 5915 section 3 (EC), RFC 5208 section 5 (PKCS #8). */
static bool is_other_key(struct der public_key, struct der private_key)
{
    struct der rsa_input = {public_key.pos + 1, public_key.end}, rest = private_key, value, modulus;

    if (der_read(&rsa_input, DER_TAG_SEQUENCE, &value) && rsa_input.pos == rsa_input.end &&
        value.end - value.pos > RSA_PUBLIC_KEY_BYTES_MIN &&
        der_read(&value, DER_TAG_INTEGER, &modulus))
        return !der_contains(private_key, modulus);
    /* In PKCS #8 an algorithm precedes an OCTET STRING, which wraps the key. */
    if (der_find_tag(&rest, DER_TAG_SEQUENCE, &value) &&
        !(der_read(&rest, DER_TAG_OCTET_STRING, &value) &&
          der_read(&value, DER_TAG_SEQUENCE, &private_key)))
        return false;
    rest = private_key;
    if (der_read(&rest, DER_TAG_INTEGER, &value) && der_read(&rest, DER_TAG_INTEGER, &modulus))
        return true; /* An RSA key for a certificate of another type. */
    if (!der_find_tag(&private_key, DER_TAG_EC_PUBLIC_KEY, &rest) ||
        !der_read(&rest, DER_TAG_BIT_STRING, &value) || value.end - value.pos < 2)
        return false;
    /* Skip the unused-bits count and the point format: a compressed point has only its x. */
    value.pos += 2;
    return !der_contains(public_key, value);
}

const char *certificate_find_pair_problem(const char *certificate_text, const char *key_text)
{
    const char *certificate_body = find_pem_body(certificate_text, "BEGIN CERTIFICATE-----");
    const char *key_body = find_pem_body(key_text, " PRIVATE KEY-----");
    uint8_t certificate_bytes[DER_BYTES_MAX], key_bytes[DER_BYTES_MAX];
    struct der certificate, public_key, private_key;

    if (!certificate_body ||
        !read_pem_sequence(certificate_body, certificate_bytes, &certificate) ||
        !find_public_key(certificate, &public_key))
        return "the certificate is truncated, is not PEM, or follows a byte order mark";
    if (!key_body)
        return "the private key is truncated, is not PEM, or follows a byte order mark";
    if (key_body == find_pem_body(key_text, "ENCRYPTED PRIVATE KEY") ||
        strncmp(key_body, "\nProc-Type:", strlen("\nProc-Type:")) == 0)
        return "the private key is encrypted";
    if (!read_pem_sequence(key_body, key_bytes, &private_key))
        return "the private key is damaged";
    if (is_other_key(public_key, private_key))
        return "the private key does not match the first certificate";
    return NULL;
}
