/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the readers of Garage's answers and of the layout record, and the decision that follows. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include <json.h>

#include "supervisord/tools/admin/garage/reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static struct admin_layout_record record, copy;
    static struct admin_layout_status status;
    static struct admin_layout_step step;
    struct admin_workers workers;
    char *text = strndup((const char *)bytes, size);

    assert(text);
    struct json_object *answer = json_tokener_parse(text);
    (void)admin_reader_may_have_stuck_server(answer);
    (void)admin_reader_read_workers(answer, NULL, &workers);
    (void)admin_reader_has_complete_version(answer, "");
    (void)admin_reader_get_metric(text, "block", "=");
    const bool has_record = admin_reader_read_record(text, &record);
    if (has_record) {
        char *formatted = admin_reader_format_record(&record);

        assert(admin_reader_read_record(formatted, &copy) && copy.version == record.version &&
               copy.role_count == record.role_count);
        free(formatted);
    }
    if (admin_reader_read_status(answer, &status) && has_record) {
        memcpy(status.own_id, status.servers[0].role.id, sizeof(status.own_id));
        admin_layout_decide(
            &(struct admin_layout_inputs){.record = &record, .status = &status, .self = "n1"},
            &step);
        assert(step.action != ADMIN_LAYOUT_CLAIM || step.claim.role_count >= 3);
    }
    json_object_put(answer);
    free(text);
    return 0;
}
