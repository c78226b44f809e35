# Guest images for the proof machine: tandem-guest (the executor) and hello-guest, each with chip
# calls (-DTD_CHIPS) and, as *-soft, without.  Skipped, with the reason, where the compiler is missing.
#
# -mno-div and the libgcc of rv32i: gcc would link that of rv32im, which divides.  The library's path
# is asked for because gcc has no option that chooses another multilib than that of -march.
guest_link_script = files('link.ld')
guest_images = {}

# Released versions are proven with the released image; docs/adr/0051-ship-the-guest-image.md says why.
guest_tool = [find_program('python3'), files('../../tools/guest_image.py')]
guest_released = {}
foreach version : ['2', '3', '4']
  name = 'version-' + version
  guest_released += {version: custom_target('released-guest-' + version, input: f'released/@name@.txt',
    output: name + '.elf', depend_files: f'released/@name@.elf.xz', command: [guest_tool, '@INPUT@', '@OUTPUT@'])}
endforeach

guest_gcc = find_program('riscv64-unknown-elf-gcc', required: false)
guest_why_not = 'no riscv64-unknown-elf-gcc (package gcc-riscv64-unknown-elf; tools/deps.sh)'
guest_libgcc = ''
if guest_gcc.found()
  guest_libgcc = run_command(guest_gcc, '-march=rv32i', '-mabi=ilp32', '-print-libgcc-file-name',
    check: false).stdout().strip()
  if not guest_libgcc.contains('rv32i/ilp32') or not fs.is_file(guest_libgcc)
    guest_why_not = 'riscv64-unknown-elf-gcc has no libgcc for rv32i/ilp32'
    guest_libgcc = ''
  endif
endif

# -mtune=size: every instruction costs this machine the same, so a multiplication by a constant is
# one of them and not five shifts and sums; it says nothing of alignment, hence -mstrict-align.
# -O3 inlines and unrolls, which costs a program nothing here but its size: the machine's table of it
# should stay below 2^16 instructions, and the pairing alone would add 20,000: it keeps -O2, as does what few blocks run.
guest_cflags = ['-std=c17', '-march=rv32im', '-mno-div', '-mabi=ilp32', '-mcmodel=medlow',
  '-mtune=size', '-mstrict-align', '-fno-schedule-insns', '-O3', '-ffreestanding',
  '-ffunction-sections', '-fdata-sections', '-fno-pic', '-fno-asynchronous-unwind-tables',
  '-Wall', '-Wextra', '-I' + meson.project_source_root(),
  # Assertion texts are part of the image and so of the program's identity: no build folder in them.
  '-fmacro-prefix-map=' + meson.project_source_root() + '/=']
guest_large = ['modular.c', 'gf.c', 'gf12.c', 'curve.c', 'curve_map.c', 'pairing.c', 'bls12_381.c', 'kzg.c', 'p256.c',
  'bn254_guest.c', 'words.c', 'precompiles_v2.c', 'bn254_curve.c', 'bn254_pairing.c', 'bn254_tower.c', 'modexp.c', 'ripemd160.c', 'blake2f.c', 'system.c',
  'escape.c', 'cursor.c']
guest_threaded = ['interpreter.c', 'interpreter_v2.c', 'code.c']
# Loops of mem.c must not be recognised as calls of the functions they implement.
guest_mem_cflags = ['-fno-builtin', '-fno-tree-loop-distribute-patterns']
guest_link_flags = ['-march=rv32im', '-mabi=ilp32', '-nostdlib', '-static', '-Wl,--gc-sections',
  '-Wl,--no-warn-rwx-segments', '-Wl,--build-id=none', '-T', meson.current_source_dir() / 'link.ld']

if guest_libgcc != ''
  guest_support = files('start.S', 'mem.c')
  guest_objects = {}
  guest_variants = {'': ['-DTD_CHIPS=1'], '-soft': []}
  guest_own = {'': chips_src, '-soft': bn254_src}
  foreach variant, defines : guest_variants
    foreach source : guest_support + files('main.c', 'hello.c') + executor_src + guest_own[variant] + base_core_src
      # Paths below the source root, as file names: folders share names such as block.c.
      name = variant.underscorify() + '_' + fs.parent(source).underscorify() + '_' + fs.name(source)
      key = variant + fs.parent(source) / fs.name(source)
      extra = fs.name(source) == 'mem.c' ? guest_mem_cflags : []
      # Merged tails of opcodes would cost each a jump.
      extra += fs.name(source) in guest_threaded ? ['-fno-gcse', '-fno-crossjumping', '-fno-tree-tail-merge'] : []
      extra += fs.name(source) in guest_large ? ['-O2'] : []
      if not guest_objects.has_key(key)
        guest_objects += {key: custom_target('guest_' + name, input: source, output: name + '.o',
          depfile: name + '.d',
          command: [guest_gcc, guest_cflags, defines, extra, '-MMD', '-MF', '@DEPFILE@', '-c',
            meson.project_source_root() / fs.parent(source) / fs.name(source), '-o', '@OUTPUT@'])}
      endif
    endforeach
  endforeach
  # hello-guest is proven on the base machine, which has no calls on bytes.
  guest_byte_calls = {}
  foreach source : ['executor/guest/mem.c', 'base/core/keccak.c']
    name = 'bytes_' + source.underscorify()
    guest_byte_calls += {source: custom_target('guest_' + name, output: name + '.o',
      input: meson.project_source_root() / source, depfile: name + '.d',
      command: [guest_gcc, guest_cflags, guest_variants[''], '-DTD_BYTE_CALLS=1', guest_mem_cflags, '-MMD',
        '-MF', '@DEPFILE@', '-c', meson.project_source_root() / source, '-o', '@OUTPUT@'])}
  endforeach
  # No more than it calls, so that `make test` need not compile the executor for it.
  hello_library = []
  foreach source : executor_src + base_core_src
    if fs.name(source) in ['chips.c', 'assert.c', 'field.c', 'poseidon2.c', 'poseidon2_words.c']
      hello_library += source
    endif
  endforeach
  foreach program, main : {'tandem-guest': files('main.c'), 'hello-guest': files('hello.c')}
    foreach variant, defines : guest_variants
      objects = []
      library = program == 'tandem-guest' ? executor_src + guest_own[variant] + base_core_src : hello_library
      foreach source : guest_support + main + library
        key = variant + fs.parent(source) / fs.name(source)
        objects += (program == 'tandem-guest' ? guest_byte_calls : {}).get(key, guest_objects[key])
      endforeach
      if program + variant == 'tandem-guest' # for test images with another main
        guest_library = []
        foreach object : objects
          guest_library += object.full_path().endswith('_guest_main.c.o') ? [] : [object]
        endforeach
      endif
      image = program + variant + '.elf'
      guest_images += {program + variant: custom_target(image, input: objects, output: image,
        depend_files: guest_link_script, build_by_default: true,
        command: [guest_gcc, guest_link_flags, '-o', '@OUTPUT@', '@INPUT@', guest_libgcc])}
    endforeach
  endforeach
else
  message('guest images are not built: ' + guest_why_not)
endif

if get_option('guest') == 'released'
  guest_used = guest_released['4']
elif get_option('guest') == 'compiled'
  assert(guest_libgcc != '', '-Dguest=compiled: ' + guest_why_not)
  guest_used = guest_images['tandem-guest']
else
  guest_used = files(meson.project_source_root() / get_option('guest'))
endif
guests_shipped = {'tandem-guest.elf': guest_used}
foreach release, version : {'0.3': '3', '0.2': '2'}
  chosen = get_option('guest_' + release.underscorify())
  guests_shipped += {f'tandem-guest-@release@.elf':
    chosen == 'released' ? guest_released[version] : files(meson.project_source_root() / chosen)}
endforeach
