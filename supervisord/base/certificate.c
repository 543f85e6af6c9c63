/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/certificate.h"

#include <stdbool.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define BEGIN "-----BEGIN CERTIFICATE-----"

#define DER_BYTES 16384 /* some hundred names */

enum tag {
    TAG_INTEGER = 0x02,
    TAG_OCTETS = 0x04,
    TAG_OBJECT = 0x06,
    TAG_UTC_TIME = 0x17,
    TAG_GENERAL_TIME = 0x18,
    TAG_SEQUENCE = 0x30,
    TAG_NAME = 0x82,
    TAG_ADDRESS = 0x87,
    TAG_VERSION = 0xa0,
    TAG_EXTENSIONS = 0xa3,
};

/* The rest of a value. */
struct der {
    const uint8_t *at;
    const uint8_t *end;
};

static const char *find(const char *bytes, size_t length_bytes, const char *text)
{
    const char *const found =
        length_bytes > 0 ? memmem(bytes, length_bytes, text, strlen(text)) : NULL;

    return found ? found + strlen(text) : NULL;
}

/* 64: none of the alphabet. */
static unsigned digit_of(char byte)
{
    if (byte >= 'A' && byte <= 'Z')
        return (unsigned)(byte - 'A');
    if (byte >= 'a' && byte <= 'z')
        return (unsigned)(byte - 'a') + 26;
    if (byte >= '0' && byte <= '9')
        return (unsigned)(byte - '0') + 52;
    return byte == '+' ? 62 : byte == '/' ? 63 : 64;
}

/* As much of the Base64 up to the next '-' as there is room for. Returns how many bytes that is. */
static size_t decode(const char *text, const char *end, uint8_t der[DER_BYTES])
{
    uint32_t bits = 0;
    size_t count = 0, length = 0;

    for (; text < end && *text != '-' && length < DER_BYTES; text++) {
        const unsigned digit = digit_of(*text);
        if (digit == 64)
            continue;
        bits = bits << 6 | digit;
        count += 6;
        if (count >= 8) {
            count -= 8;
            der[length++] = (uint8_t)(bits >> count);
        }
    }
    return length;
}

/* The next value in `from`, cut at its end; false: it is no `tag`. */
static bool take(struct der *from, uint8_t tag, struct der *ret_value)
{
    size_t length, more;

    if (from->end - from->at < 2 || from->at[0] != tag)
        return false;
    length = from->at[1];
    from->at += 2;
    if (length >= 0x80) {
        more = length & 0x7f;
        if (more == 0 || more > 3 || (size_t)(from->end - from->at) < more)
            return false;
        for (length = 0; more > 0; more--)
            length = length << 8 | *from->at++;
    }
    if ((size_t)(from->end - from->at) < length)
        length = (size_t)(from->end - from->at); /* more than was decoded */
    *ret_value = (struct der){from->at, from->at + length};
    from->at += length;
    return true;
}

/* YYMMDDhhmmssZ, or with four digits of the year. */
static int64_t read_time(const struct der *time, bool is_general)
{
    int64_t fields[7];
    const size_t pairs = is_general ? 7 : 6;

    if ((size_t)(time->end - time->at) < 2 * pairs)
        return 0;
    for (size_t at = 0; at < pairs; at++) {
        const uint8_t tens = time->at[2 * at], ones = time->at[2 * at + 1];
        if (tens < '0' || tens > '9' || ones < '0' || ones > '9')
            return 0;
        fields[at] = (tens - '0') * 10 + (ones - '0');
    }
    const int64_t *rest = fields + (is_general ? 2 : 1);
    const int64_t year =
        is_general ? fields[0] * 100 + fields[1] : fields[0] + (fields[0] < 50 ? 2000 : 1900);
    struct tm utc = {.tm_year = (int)year - 1900,
                     .tm_mon = (int)rest[0] - 1,
                     .tm_mday = (int)rest[1],
                     .tm_hour = (int)rest[2],
                     .tm_min = (int)rest[3],
                     .tm_sec = (int)rest[4]};
    const time_t seconds = timegm(&utc);

    /* A 32-bit time_t cannot hold the far future, which certificates use for "never". */
    return seconds == -1 && year >= 2038 ? INT32_MAX : seconds;
}

int64_t certificate_end(const char *bytes, size_t length_bytes)
{
    const char *text = find(bytes, length_bytes, BEGIN);
    uint8_t decoded[DER_BYTES];
    struct der all, certificate, signed_part, validity, other;

    if (!text)
        return 0;
    all = (struct der){decoded, decoded + decode(text, bytes + length_bytes, decoded)};
    if (!take(&all, TAG_SEQUENCE, &certificate) || !take(&certificate, TAG_SEQUENCE, &signed_part))
        return 0;
    if (signed_part.at < signed_part.end && *signed_part.at == TAG_VERSION)
        (void)take(&signed_part, TAG_VERSION, &other);
    /* Number, algorithm and issuer come before; its beginning may have either form, too. */
    if (!take(&signed_part, TAG_INTEGER, &other) || !take(&signed_part, TAG_SEQUENCE, &other) ||
        !take(&signed_part, TAG_SEQUENCE, &other) || !take(&signed_part, TAG_SEQUENCE, &validity) ||
        (!take(&validity, TAG_UTC_TIME, &other) && !take(&validity, TAG_GENERAL_TIME, &other)))
        return 0;
    if (take(&validity, TAG_UTC_TIME, &other))
        return read_time(&other, false);
    return take(&validity, TAG_GENERAL_TIME, &other) ? read_time(&other, true) : 0;
}

/* The next value with this tag, behind any others. */
static bool seek(struct der *from, uint8_t tag, struct der *ret_value)
{
    while (from->at < from->end && *from->at != tag)
        if (!take(from, *from->at, ret_value))
            return false;
    return take(from, tag, ret_value);
}

static bool is_same(struct der value, const void *bytes, size_t length_bytes)
{
    return (size_t)(value.end - value.at) == length_bytes &&
           memcmp(value.at, bytes, length_bytes) == 0;
}

static bool find_names(struct der signed_part, struct der *ret_names)
{
    static const uint8_t subject_alt_name[] = {0x55, 0x1d, 0x11};
    struct der wrapped, extensions, extension, id;

    if (!seek(&signed_part, TAG_EXTENSIONS, &wrapped) || !take(&wrapped, TAG_SEQUENCE, &extensions))
        return false;
    while (take(&extensions, TAG_SEQUENCE, &extension))
        if (take(&extension, TAG_OBJECT, &id) &&
            is_same(id, subject_alt_name, sizeof(subject_alt_name)))
            return seek(&extension, TAG_OCTETS, &wrapped) &&
                   take(&wrapped, TAG_SEQUENCE, ret_names);
    return false;
}

/* RFC 9525 section 6.3: a star stands for the first label, and for no more. */
static bool is_name(struct der pattern, const char *name)
{
    if (pattern.end - pattern.at > 2 && memcmp(pattern.at, "*.", 2) == 0) {
        pattern.at++;
        while (*name != '.' && *name != '\0')
            name++;
    }
    const size_t length = (size_t)(pattern.end - pattern.at);
    if (strlen(name) < length || strncasecmp((const char *)pattern.at, name, length) != 0)
        return false;
    return name[length] == '\0' || strcmp(name + length, ".") == 0;
}

static bool has_host(struct der names, const struct certificate_host *host)
{
    struct der rest = names, value;

    while (seek(&rest, TAG_NAME, &value))
        if (host->name ? is_name(value, host->name) : !is_name(value, "localhost"))
            return true;
    while (host->address_bytes > 0 && seek(&names, TAG_ADDRESS, &value))
        if (is_same(value, host->address, host->address_bytes))
            return true;
    return false;
}

bool certificate_lacks(const char *bytes, size_t length_bytes, const struct certificate_host *host)
{
    const char *text = find(bytes, length_bytes, BEGIN);
    uint8_t decoded[DER_BYTES];
    struct der all, certificate, signed_part, names;

    if (!text)
        return false;
    all = (struct der){decoded, decoded + decode(text, bytes + length_bytes, decoded)};
    /* Without the signature behind it the signed part may be cut. */
    if (!take(&all, TAG_SEQUENCE, &certificate) ||
        !take(&certificate, TAG_SEQUENCE, &signed_part) || certificate.at == certificate.end)
        return false;
    return !find_names(signed_part, &names) || !has_host(names, host);
}
