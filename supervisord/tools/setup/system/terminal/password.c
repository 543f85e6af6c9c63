/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/terminal/password.h"

#include <string.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/snapshot.h"

#define PASSWORD_PATH ADMIN_REGHA_DIR "/.unshown-password" /* USER:PASSWORD */
#define LINE_BYTES    (SETUP_CHOICES_USER_BYTES + HTPASSWD_PASSWORD_BYTES)

int setup_password_save(const struct setup_password *password, struct err *err)
{
    char line[LINE_BYTES];

    snprintf(line, sizeof(line), "%s:%s", password->user, password->secret.text);
    const int r =
        file_save_text(PASSWORD_PATH, line, 0600, FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS, err);
    explicit_bzero(line, sizeof(line));
    return r;
}

static bool parse_line(char *line, struct setup_password *password)
{
    const char *user = strsep(&line, ":");

    return line && strbuf_format_exact(password->user, sizeof(password->user), "%s", user) >= 0 &&
           strbuf_format_exact(password->secret.text, sizeof(password->secret.text), "%s", line) >=
               0;
}

/* Setting the password that a user already has changes nothing. */
static bool is_in_effect(const struct setup_password *password, const char *htpasswd_path)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err ignored_err;

    if (file_read(htpasswd_path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, &ignored_err) < 0)
        return false;
    char *text = strdup(file.bytes);
    if (!text)
        return false;
    const int r = admin_htpasswd_set_user(&text, password->user, &password->secret, &ignored_err);
    free(text);
    return r == 0;
}

void setup_password_recover(const char *htpasswd_path, struct setup_password *ret_password)
{
    char line[LINE_BYTES];

    *ret_password = (struct setup_password){.secret.is_generated = true};
    if (file_read_start(PASSWORD_PATH, line, sizeof(line)) < 0)
        return;
    if (!parse_line(line, ret_password) || !is_in_effect(ret_password, htpasswd_path)) {
        explicit_bzero(ret_password, sizeof(*ret_password));
        setup_password_remove_file();
    }
    explicit_bzero(line, sizeof(line));
}

void setup_password_report(struct setup_password *password, struct admin_call *call)
{
    if (password->secret.text[0] == '\0')
        return;
    if (call->json) {
        json_object_object_add(call->json, "password",
                               json_object_new_string(password->secret.text));
    } else {
        printf("\nThe password of %s is shown only now:\n\n  %s\n", password->user,
               password->secret.text);
        if (fflush(stdout) == 0 && !ferror(stdout))
            setup_password_remove_file();
    }
    explicit_bzero(password, sizeof(*password));
}

void setup_password_remove_file(void)
{
    (void)unlink(PASSWORD_PATH);
}
