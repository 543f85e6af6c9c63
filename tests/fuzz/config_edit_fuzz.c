/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the editors of config.yml and regha.conf. The input is a path, a value and a file, of which
 * the first two are one line each. A refused edit must leave the text as it was, and an accepted
 * one must change nothing when it is repeated. The file is also read as MinIO's environment file.
 */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/tools/setup/model/minio_volumes.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);
const char *__lsan_default_suppressions(void);

typedef int edit_function(char **text, const char *path, const char *value, struct err *err);

/* libconfig 1.5 leaks the current string when it stops at a syntax error. */
const char *__lsan_default_suppressions(void)
{
    return "leak:strbuf_append\n";
}

static int remove_setting(char **text, const char *path, const char *value, struct err *err)
{
    (void)value;
    return settings_edit_remove(text, path, err);
}

static void check(edit_function *edit, const char *file, const char *path, const char *value)
{
    /* An edit of a list can change which element the path selects. */
    const int is_repeatable = edit != settings_edit_append && !strchr(path, '[');
    char *text = strdup(file);
    struct err err = {""};

    assert(text != NULL);
    const int r = edit(&text, path, value, &err);
    assert((r > 0) == (strcmp(text, file) != 0));
    assert(r >= 0 || err.text[0] != '\0');
    if (r > 0 && is_repeatable)
        assert(edit(&text, path, value, &err) <= 0);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *const input = strndup((const char *)bytes, size), *file = input;
    const char *path = strsep(&file, "\n"), *value = strsep(&file, "\n");
    struct setup_minio_volumes volumes;

    if (file) {
        (void)setup_minio_volumes_parse(file, &volumes);
        check(yaml_edit_set, file, path, value);
        check(yaml_edit_set, file, path, NULL);
        check(yaml_edit_set_string, file, path, value);
        check(settings_edit_set, file, path, value);
        check(settings_edit_set_string, file, path, value);
        check(settings_edit_append, file, path, value);
        check(remove_setting, file, path, NULL);
    }
    free(input);
    return 0;
}
