/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/certbot/failure.h"

#include <errno.h>
#include <string.h>

#include "base/strbuf.h"

#define ERROR_PREFIX     "Error: " /* Anything else may be a private key. */
#define JOURNAL_HINT     "journalctl -u regha-certbot.service shows why"
#define SEPARATORS       " \t\r\n=\"',"
#define SECRET_BYTES_MIN 6

static void mask_word(char *text, const char *word, size_t length)
{
    for (; (text = memmem(text, strlen(text), word, length)); text += length)
        memset(text, '*', length);
}

static void mask_words(char *text, const char *words)
{
    while (*words != '\0') {
        const size_t length = strcspn(words, SEPARATORS);

        if (length >= SECRET_BYTES_MIN)
            mask_word(text, words, length);
        words += length + strspn(words + length, SEPARATORS);
    }
}

int admin_failure_describe(char *result, const char *credentials, struct err *err)
{
    if (!string_has_prefix(result, ERROR_PREFIX))
        return err_set(err, EIO, "certbot has failed; " JOURNAL_HINT);
    char *cause = result + strlen(ERROR_PREFIX);

    cause[strcspn(cause, "\n")] = '\0';
    if (credentials)
        mask_words(cause, credentials);
    for (char *p = cause; *p != '\0'; p++)
        if (*p < ' ' || *p > '~')
            *p = '?';
    return err_set(err, EIO, "certbot has failed (%.180s); " JOURNAL_HINT, cause);
}
