"""The flags that records name, in a project that has nothing but the build's own CMake modules."""

import json
import os
import re
import subprocess

from program import ROOT

PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(flags LANGUAGES CXX)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(CompileSettings)
add_library(prl_cuda_settings INTERFACE)
include(BuildInfo)
"""


def build_info(folder, *definitions, **variables):
    if not (folder / "cmake").exists():
        (folder / "cmake").symlink_to(ROOT / "cmake")
        (folder / "CMakeLists.txt").write_text(PROJECT)
    configure = ["cmake", "-GNinja", "-Bbuild", "-DCMAKE_BUILD_TYPE=Release", *definitions]
    subprocess.run(configure, cwd=folder, env=os.environ | variables, check=True)
    subprocess.run(["ninja", "-Cbuild", "prl_build_info_file"], cwd=folder, check=True)
    header = (folder / "build/generated/build_info.hpp").read_text()
    return {name: json.loads(text) for name, text in re.findall(r"#define PRL_BUILD_(\w+) (.*)", header)}


def test_every_source_of_flags_is_recorded(tmp_path):
    flags = build_info(
        tmp_path,
        r"""-DCMAKE_CXX_FLAGS_RELEASE=-fno-tree-vectorize -DTEXT='"a;b"' -Wp,-DCHECKED""",
        "-DCMAKE_MODULE_LINKER_FLAGS_RELEASE=-Wl,-O2",
        "-DCMAKE_CUDA_FLAGS=--use_fast_math",
        "-DCMAKE_INTERPROCEDURAL_OPTIMIZATION=ON",
        "-DPRL_SANITIZE=undefined",
        CXXFLAGS="-fno-inline -Wundef",
        LDFLAGS="-Wl,-z,now",
    )["FLAGS"]
    compiler = ["-fno-inline", "-fno-tree-vectorize", '-DTEXT="a;b"', "-Wp,-DCHECKED", "-ffp-contract=off"]
    for flag in [*compiler, "-flto", "-fsanitize=undefined", "-Wl,-z,now", "-Wl,-O2", "--use_fast_math"]:
        assert flag in flags
    assert "-Wundef" not in flags


def test_paths_are_told_apart_but_not_shown(tmp_path):
    first, second = (
        build_info(tmp_path, f"-DCMAKE_CXX_FLAGS=-I{path} -isystem '{path} private' -Wl,-rpath,{path}")["FLAGS"]
        for path in ("/private/first/lib", "/private/second/lib")
    )
    assert first != second
    assert "private" not in first


def test_the_flags_of_one_library_change_the_digest_of_the_sources(tmp_path):
    before = build_info(tmp_path)["SOURCE_DIGEST"]
    (tmp_path / "core").mkdir()
    (tmp_path / "core/CMakeLists.txt").write_text("add_compile_options(-O1)")
    assert build_info(tmp_path)["SOURCE_DIGEST"] != before
