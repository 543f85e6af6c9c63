/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A request over HTTP, after the library took it apart: "METHOD\nPATH\nACCEPT\nVROUTER". There is
 * always an answer with a status, and nothing of the request stands in it.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/console/http/page.h"
#include "tests/supervisord/world_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

#define PARTS 4

static struct world_fixture fixture;
static bool is_initialized;

/* Cuts at line breaks; parts that are missing are NULL. */
static void split_lines(char *text, const char *parts[PARTS])
{
    for (int i = 0; i < PARTS && text; i++) {
        parts[i] = text;
        text = strchr(text, '\n');
        if (text)
            *text++ = '\0';
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const char *parts[PARTS] = {NULL};
    char *text = calloc(1, size + 1);
    struct http_page_request request;
    struct http_page_answer response;

    assert(text);
    memcpy(text, bytes, size);
    split_lines(text, parts);
    if (!is_initialized)
        world_fixture_init(&fixture);
    is_initialized = true;
    request = (struct http_page_request){
        .method = parts[0],
        .path = parts[1] ? parts[1] : "/",
        .accept = parts[2],
        .vrouter = parts[3],
        .has_body = size % 7 == 6,
    };
    response = http_page_answer(&fixture.world, &request, fixture.now, NS_PER_S);
    assert(response.body && response.body_bytes == strlen(response.body));
    assert(response.status == 200 || response.status == 404 || response.status == 405 ||
           response.status == 413 || response.status == 503);
    assert(response.status != 405 || response.allow);
    free(response.body);
    free(text);
    return 0;
}
