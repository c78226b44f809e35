#include "common/keys/password_forms.h"

#include <stdlib.h>
#include <string.h>
#include <uninorm.h>
#include <unistr.h>

#include "base/core/assert.h"
#include "base/host/secret.h"
#include "base/host/text.h"

static void add(struct node_password_forms *f, struct td_bytes form)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->form[i].len == form.len && td_secret_eq(f->form[i].ptr, form.ptr, form.len))
            return;
    f->form[f->count++] = form;
}

static void add_normalized(struct node_password_forms *f, struct td_bytes password)
{
    size_t len = sizeof f->normalized;
    uint8_t *form = u8_normalize(UNINORM_NFKC, password.ptr, password.len, f->normalized, &len);
    if (form == f->normalized) {
        add(f, td_bytes_of(form, len));
    } else if (form != NULL) { /* more than three times as long: not a password in practice */
        td_secret_wipe(form, len);
        free(form);
    }
}

void node_password_forms_init(struct node_password_forms *out, struct td_bytes password)
{
    static const uint8_t mark[3] = {0xEF, 0xBB, 0xBF};
    TD_ASSERT(password.len <= NODE_PASSWORD_BYTES_MAX);
    if (password.len == 0)
        password = td_bytes_of("", 0);
    const struct td_bytes trimmed = td_text_trim(password);
    const bool utf8 = u8_check(password.ptr, password.len) == NULL;
    out->count = 0;
    out->remark = password.len == 0 ? "it is empty: only a file's first line counts"
                  : !utf8           ? "it is not UTF-8"
                                    : NULL;
    add(out, password);
    const size_t end = (size_t)(trimmed.ptr - password.ptr) + trimmed.len;
    add(out, td_bytes_of(password.ptr, end));
    add(out, trimmed);
    if (utf8)
        add_normalized(out, password);
    memcpy(out->marked, mark, sizeof mark);
    memcpy(out->marked + sizeof mark, password.ptr, password.len);
    add(out, td_bytes_of(out->marked, sizeof mark + password.len));
    add(out, td_bytes_of(out->marked, sizeof mark + end));
}
