/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/result.h"

#include <string.h>

#include "base/net/curl_options.h"
#include "probes/transfer.h"

#define TOO_LARGE 100 /* CURLE_TOO_LARGE of libcurl 8.6; older headers do not name it */

/* TLS 1.3 refuses a client's certificate only after the handshake. RFC 8446 section 4.4.2.4. */
static bool is_tls_alert(const struct probe_http_result *result)
{
    return strstr(result->detail, " alert ") != NULL;
}

enum probe_transfer probe_http_result_classify(const struct probe_http_result *result)
{
    /* -Wswitch-enum would want all hundred of them. */
    switch (result->code) {
    case CURLE_OK:
        return PROBE_TRANSFER_DONE;
    case CURLE_COULDNT_CONNECT:
        return result->out_of_sockets ? PROBE_TRANSFER_LOCAL_ERROR
                                      : probe_transfer_from_errno(result->error);
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
        /* The words of libcurl where it gets no thread or descriptor to ask with. */
        return strstr(result->detail, "thread failed") ? PROBE_TRANSFER_LOCAL_ERROR
                                                       : PROBE_TRANSFER_RESOLVE;
    case CURLE_OPERATION_TIMEDOUT:
        return PROBE_TRANSFER_TIMEOUT;
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_SSL_CLIENTCERT: /* the server wants one */
    case CURLE_SSL_CIPHER:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_SSL_INVALIDCERTSTATUS:
        return PROBE_TRANSFER_TLS;
    case CURLE_RECV_ERROR:
        return is_tls_alert(result) ? PROBE_TRANSFER_TLS : PROBE_TRANSFER_RESET;
    case CURLE_SEND_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return PROBE_TRANSFER_RESET;
    case CURLE_UNSUPPORTED_PROTOCOL: /* HTTP/0.9, that is anything */
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_BAD_CONTENT_ENCODING:
        return PROBE_TRANSFER_BAD_PROTOCOL;
    case CURLE_OUT_OF_MEMORY: /* what libcurl 7 calls a header line of 100 KB */
    case TOO_LARGE:           /* and libcurl 8 */
        return result->has_headers ? PROBE_TRANSFER_HEADERS_TOO_LONG : PROBE_TRANSFER_LOCAL_ERROR;
    case CURLE_FAILED_INIT:
    case CURLE_SSL_CERTPROBLEM: /* files of ours that cannot be read, or are none */
    case CURLE_SSL_CACERT_BADFILE:
        return PROBE_TRANSFER_LOCAL_ERROR;
    case CURLE_WRITE_ERROR:
        if (result->headers_too_long)
            return PROBE_TRANSFER_HEADERS_TOO_LONG;
        return result->body_truncated ? PROBE_TRANSFER_DONE : PROBE_TRANSFER_OTHER;
    default:
        return PROBE_TRANSFER_OTHER;
    }
}
