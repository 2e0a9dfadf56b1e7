"""Scripts that answer like nvcc and nvidia-smi, for tests of what the build and experiments/gpu.sh choose."""

import os

NVCC_12 = (50, 60, 70, 75, 80, 86, 89, 90)
NVCC_13 = (75, 80, 86, 89, 90, 100, 120)


def script(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def fake_nvcc(path, known=NVCC_12, version="12.4"):
    """An nvcc that describes itself, and fails to compile as one does beside a GCC that is too new."""
    listed = " ".join(f"compute_{capability}" for capability in known)
    text = f"""case $1 in
  --version) echo "Cuda compilation tools, release {version}, V{version}.0" ;;
  --list-gpu-arch) printf '%s\\n' {listed} ;;
  *) echo "error: unsupported GNU version" >&2; exit 1 ;;
esac"""
    return script(path, text)


def fake_nvidia_smi(folder, capabilities):
    lines = [f"echo '{capability}'" for capability in capabilities]
    script(folder / "bin/nvidia-smi", "\n".join(lines) or "echo 'No devices were found'; exit 6")


def with_path(folder, **variables):
    """An environment in which the scripts of `folder` come first."""
    return {"PATH": f"{folder / 'bin'}{os.pathsep}{os.environ['PATH']}", **variables}
