/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/proxy_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/fnv.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"

/* Three lines: the hashes, nginx's error and the web interface's error. */
#define REPORT_PATH  "/run/regha/proxy/report"
#define REPORT_BYTES (64 + 2 * ERR_TEXT_BYTES)
/* regha-proxy-update.timer renews the report every two minutes. */
#define REPORT_AGE_MAX_S 300

uint32_t proxy_report_hash(const char *text)
{
    const uint32_t hash = fnv32_add(FNV32_INIT, text, strlen(text));

    return hash != 0 ? hash : 1;
}

static void add_line(struct strbuf *text, const char *line)
{
    for (; *line != '\0'; line++)
        strbuf_add_bytes(text, *line >= ' ' && *line <= '~' ? line : "?", 1);
    strbuf_add(text, "\n");
}

int proxy_report_save(const struct proxy_report *report, struct err *err)
{
    const struct proxy_report_hashes *hashes = &report->hashes;
    char buffer[REPORT_BYTES];
    struct strbuf text = strbuf_from_buffer(buffer, sizeof(buffer));

    strbuf_format(&text, "%" PRIx32 " %" PRIx32 " %" PRIx32 " %" PRIx32 " %" PRIx32 "\n",
                  hashes->loaded_rules, hashes->rejected_rules, hashes->web, hashes->local_rules,
                  hashes->local_web);
    add_line(&text, report->nginx_err.text);
    add_line(&text, report->web_err.text);
    return file_save_text(REPORT_PATH, buffer, 0644, 0, err);
}

static void take_line(char **rest, struct err *ret_err)
{
    const char *line = strsep(rest, "\n");

    strbuf_format_message(ret_err->text, sizeof(ret_err->text), "%s", line ? line : "");
}

static bool is_stale(void)
{
    struct stat status;

    return stat(REPORT_PATH, &status) < 0 || llabs(time(NULL) - status.st_mtime) > REPORT_AGE_MAX_S;
}

struct proxy_report proxy_report_load(void)
{
    struct proxy_report report = {.hashes.web = 0};
    char text[REPORT_BYTES], *rest = text;

    if (file_read_start(REPORT_PATH, text, sizeof(text)) <= 0)
        return report;
    char *numbers = strsep(&rest, "\n");
    report.hashes.loaded_rules = (uint32_t)strtoul(numbers, &numbers, 16);
    report.hashes.rejected_rules = (uint32_t)strtoul(numbers, &numbers, 16);
    report.hashes.web = (uint32_t)strtoul(numbers, &numbers, 16);
    report.hashes.local_rules = (uint32_t)strtoul(numbers, &numbers, 16);
    report.hashes.local_web = (uint32_t)strtoul(numbers, NULL, 16);
    take_line(&rest, &report.nginx_err);
    take_line(&rest, &report.web_err);
    if (is_stale()) /* The rules that nginx has are then unknown. */
        report.hashes.loaded_rules = 0;
    return report;
}
