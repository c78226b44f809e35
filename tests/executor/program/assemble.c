#include "tests/executor/program/assemble.h"

struct td_bytes assemble(uint32_t pages, const uint32_t *text, size_t text_bytes,
                         const uint64_t *data, size_t count)
{
    static uint32_t room[16][1u << 15], used;
    const struct exec_program_header h = {EXEC_PROGRAM_MAGIC, (uint32_t)text_bytes,
                                          32 * (uint32_t)count, EXEC_PROGRAM_MEMORY, pages};
    uint8_t *code = memset(room[used++ % 16], 0, sizeof room[0]);
    memcpy(code, &h, sizeof h);
    memcpy(code + sizeof h, text, text_bytes);
    for (size_t i = 0; i < count; i++)
        memcpy(code + sizeof h + text_bytes + 32 * i, &data[i], sizeof data[i]);
    return td_bytes_of(code, sizeof h + text_bytes + h.data_bytes);
}

uint32_t random_instruction(struct td_rng *rng)
{
    const uint64_t r = td_rng_u64(rng);
    const uint32_t any = (uint32_t)r, funct3 = any % 8,
                   rd = (any >> 3) % 9 == 0 ? 0 : 6 + (any >> 3) % 8;
    const uint32_t rs1 = 6 + (any >> 8) % 8, rs2 = 6 + (any >> 11) % 8, size = (any >> 14) % 3;
    const uint32_t offset = (any >> 16) % 256 >> size << size, skip = 4 + (any >> 16) % 3 * 4;
    const uint32_t kinds[] = {R_TYPE(0, funct3, rd, rs1, rs2),
                              R_TYPE(1, funct3, rd, rs1, rs2),
                              R_TYPE(32, any % 2 * 5, rd, rs1, rs2),
                              I_TYPE(0x13, funct3, rd, rs1,
                                     any >> 20 & (funct3 == 1   ? 31
                                                  : funct3 == 5 ? 0x41f
                                                                : 0xfff)),
                              (any & 0xfffff020) | rd << 7 | 0x17, /* lui, auipc */
                              I_TYPE(0x03, size | (size < 2 ? any & 4 : 0), rd, T0, offset),
                              I_TYPE(0x23, size, offset % 32, T0, offset / 32 * 32 | rs2),
                              I_TYPE(0x63, funct3 | (funct3 & 2) << 1, skip, rs1, rs2),
                              I_TYPE(0x6f, 0, rd, 0, skip)};
    const uint32_t word = kinds[(r >> 32) % (sizeof kinds / sizeof kinds[0])];
    return (r >> 48) % 64 == 0 ? word ^ 1u << (r >> 59) : word;
}
