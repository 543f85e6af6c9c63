/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/certbot/renewal_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "supervisord/distribution/text_splice.h"

#define BLANKS  " \t"
#define SECTION "[renewalparams]"

struct admin_certbot_option_name
admin_renewal_file_get_option_name(const struct admin_certbot_parameters *parameters,
                                   enum admin_certbot_parameter parameter)
{
    static const char *const names[ADMIN_CERTBOT_PARAMETER_COUNT] = {
        [ADMIN_CERTBOT_AUTHENTICATOR] = "authenticator",
        [ADMIN_CERTBOT_SERVER] = "server",
        [ADMIN_CERTBOT_KEY_TYPE] = "key-type",
        [ADMIN_CERTBOT_RSA_KEY_SIZE] = "rsa-key-size",
        [ADMIN_CERTBOT_ELLIPTIC_CURVE] = "elliptic-curve",
        [ADMIN_CERTBOT_PREFERRED_CHAIN] = "preferred-chain",
        [ADMIN_CERTBOT_PREFERRED_PROFILE] = "preferred-profile",
        [ADMIN_CERTBOT_REQUIRED_PROFILE] = "required-profile",
        [ADMIN_CERTBOT_REUSE_KEY] = "reuse-key",
        [ADMIN_CERTBOT_ACCOUNT] = "account",
        [ADMIN_CERTBOT_PROPAGATION_SECONDS] = "-propagation-seconds",
        [ADMIN_CERTBOT_CREDENTIALS] = "-credentials"};
    const bool is_of_plugin = parameter >= ADMIN_CERTBOT_PROPAGATION_SECONDS;
    struct admin_certbot_option_name name;

    snprintf(name.text, sizeof(name.text), "%s%s",
             is_of_plugin ? parameters->values[ADMIN_CERTBOT_AUTHENTICATOR] : "", names[parameter]);
    return name;
}

int admin_renewal_file_set_parameter(struct admin_certbot_parameters *parameters,
                                     enum admin_certbot_parameter parameter, const char *value,
                                     struct err *err)
{
    const struct admin_certbot_option_name name =
        admin_renewal_file_get_option_name(parameters, parameter);

    for (const char *p = value; *p != '\0'; p++)
        if (!ascii_is_alnum_or(*p, " ._:/@%=+~?&()-"))
            return err_set(err, EINVAL, "the value of %s has an unsupported character", name.text);
    if (strbuf_format_exact(parameters->values[parameter], ADMIN_CERTBOT_VALUE_BYTES, "%s", value) <
        0)
        return err_set(err, EINVAL, "the value of %s is too long", name.text);
    return 0;
}

/* Returns the text after "KEY =", or NULL. The key is the option's name with underscores. */
static const char *match_key(const char *line, const char *option)
{
    for (; *option != '\0'; option++, line++)
        if (*line != (*option == '-' ? '_' : *option))
            return NULL;
    line += strspn(line, BLANKS);
    return *line == '=' ? line + 1 + strspn(line + 1, BLANKS) : NULL;
}

/* Returns the start of the option's value in SECTION, or NULL. */
static const char *find_value(const char *text, const char *option)
{
    bool is_in_section = false;

    for (; *text != '\0'; text += text_splice_next_line(text, 0)) {
        const char *line = text + strspn(text, BLANKS);
        const char *value = match_key(line, option);

        if (line[0] == '[')
            is_in_section = string_has_prefix(line, SECTION);
        else if (is_in_section && value)
            return value;
    }
    return NULL;
}

/* Removes quotes, a comment and trailing blanks. A value that is truncated here is still too long. */
static void copy_value(const char *start, char ret_value[ADMIN_CERTBOT_VALUE_BYTES + 1])
{
    const bool is_quoted = start[0] == '"' || start[0] == '\'';
    const char ends[] = {(char)(is_quoted ? start[0] : '#'), '\r', '\n', '\0'};

    start += is_quoted;
    size_t length = strcspn(start, ends);
    while (length > 0 && strchr(BLANKS, start[length - 1]))
        length--;
    snprintf(ret_value, ADMIN_CERTBOT_VALUE_BYTES + 1, "%.*s", (int)length, start);
}

int admin_renewal_file_parse(const char *text, struct admin_certbot_parameters *ret_parameters,
                             struct err *err)
{
    /* certbot takes a missing key type for RSA, its only type before version 1.10. */
    *ret_parameters = (struct admin_certbot_parameters){.values[ADMIN_CERTBOT_KEY_TYPE] = "rsa"};
    for (enum admin_certbot_parameter i = 0; i < ADMIN_CERTBOT_PARAMETER_COUNT; i++) {
        const char *start =
            find_value(text, admin_renewal_file_get_option_name(ret_parameters, i).text);
        char value[ADMIN_CERTBOT_VALUE_BYTES + 1];

        if (!start)
            continue;
        copy_value(start, value);
        if (strcmp(value, "None") != 0 && strcmp(value, "False") != 0 &&
            admin_renewal_file_set_parameter(ret_parameters, i, value, err) < 0)
            return -EINVAL;
    }
    if (ret_parameters->values[ADMIN_CERTBOT_AUTHENTICATOR][0] == '\0')
        return err_set(err, EINVAL, "there is no authenticator below " SECTION);
    return 0;
}
