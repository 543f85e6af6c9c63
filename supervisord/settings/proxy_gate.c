/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/proxy_gate.h"

#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/os/file_save.h"
#include "supervisord/settings/proxy_report.h"

#define WANTED_DIR        "/run/regha/proxy/wanted" /* Its mtime is that of the last change. */
#define WANTED_FORMAT     WANTED_DIR "/%08" PRIx32
#define WANTED_PATH_BYTES sizeof(WANTED_DIR "/12345678")
#define FORCED_PATH       "/run/regha/proxy/rules-forced"
#define MANDATORY_PATH    "/run/regha/proxy/mandatory"
#define UPDATE_DUE_PATH   "/run/regha/proxy/update-due" /* See regha-proxy-update.path. */
#define OVERDUE_PATH      "/run/regha/reghad/rules-overdue"
#define UNIT_RUNTIME_DIR  "/run/regha-proxy"

static int create_if_missing(const char *path)
{
    const struct file_replace_params params = {.path = path, .mode = 0644};

    return access(path, F_OK) == 0 ? 0 : file_replace(AT_FDCWD, &params, "", 0);
}

static void remove_wanted_except(const char *path)
{
    glob_t files = {.gl_pathc = 0};

    (void)glob(WANTED_DIR "/*", 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++)
        if (strcmp(files.gl_pathv[i], path) != 0)
            (void)unlink(files.gl_pathv[i]);
    globfree(&files);
}

int proxy_gate_set_wanted(const char *rules, bool is_forced, struct err *err)
{
    char path[WANTED_PATH_BYTES];

    if (!is_forced)
        (void)unlink(FORCED_PATH);
    if (!rules) {
        remove_wanted_except("");
        (void)rmdir(WANTED_DIR);
        return 0;
    }
    snprintf(path, sizeof(path), WANTED_FORMAT, proxy_report_hash(rules));
    const int r =
        access(path, F_OK) == 0 ? 0 : file_save_text(path, "", 0644, FILE_SAVE_MAKE_PARENTS, err);
    if (r < 0)
        return r;
    remove_wanted_except(path);
    if (chmod(WANTED_DIR, 0755) < 0)
        return err_set_from_errno(err, "cannot chmod " WANTED_DIR);
    return is_forced ? file_save_text(FORCED_PATH, "", 0644, 0, err) : 0;
}

/* After a failure, regha-proxy-update.timer makes up for the request. */
void proxy_gate_request_update(void)
{
    (void)create_if_missing(UPDATE_DUE_PATH);
}

bool proxy_gate_take_update_request(void)
{
    return unlink(UPDATE_DUE_PATH) == 0;
}

bool proxy_gate_update(uint32_t loaded_hash)
{
    const bool was_overdue = access(OVERDUE_PATH, F_OK) == 0;
    const bool is_forced = access(FORCED_PATH, F_OK) == 0;
    char path[WANTED_PATH_BYTES];
    struct stat wanted;

    snprintf(path, sizeof(path), WANTED_FORMAT, loaded_hash);
    const bool is_overdue =
        access(path, F_OK) < 0 && stat(WANTED_DIR, &wanted) == 0 &&
        (was_overdue || is_forced || llabs(time(NULL) - wanted.st_mtime) > PROXY_GATE_GRACE_S);
    if (is_overdue)
        (void)create_if_missing(OVERDUE_PATH);
    else if (was_overdue)
        (void)unlink(OVERDUE_PATH);
    return is_overdue;
}

void proxy_gate_set_filtered(bool is_filtered)
{
    if (is_filtered)
        (void)create_if_missing(PROXY_GATE_FILTERED_PATH);
    else
        (void)unlink(PROXY_GATE_FILTERED_PATH);
}

bool proxy_gate_is_proxy_started(void)
{
    return access(UNIT_RUNTIME_DIR, F_OK) == 0;
}

int proxy_gate_set_mandatory(bool is_mandatory, struct err *err)
{
    if (is_mandatory)
        return file_save_text(MANDATORY_PATH, "", 0644, FILE_SAVE_MAKE_PARENTS, err);
    (void)unlink(MANDATORY_PATH);
    return 0;
}

bool proxy_gate_is_mandatory(void)
{
    return access(MANDATORY_PATH, F_OK) == 0;
}
