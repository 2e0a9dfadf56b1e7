# An image that runs the quick profile, and writes results/quick/ below the working folder (docs/setting-up.md).
ARG BASE=docker.io/library/python:3.14-slim-bookworm
FROM ${BASE}

# The history is only needed to name the commit in the records, so it stays out of the image.
ARG COMMIT=unknown
# The number of compilers follows the CPUs and the memory, unless it is given.
ARG JOBS

RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates make \
    && rm -rf /var/lib/apt/lists/*

WORKDIR /opt/prl
COPY . .

# The image may run on another CPU than the one that builds it, so the program chooses its instruction set at the start.
RUN CCACHE_DISABLE=1 PIP_NO_CACHE_DIR=1 PRL_COMMIT="${COMMIT}" make prl PROFILE=quick PRESET=portable \
    && find build-portable \( -name '*.o' -o -name '*.a' -o -name '*.gch' \) -delete \
    && rm -rf /var/lib/apt/lists/*

# Apptainer passes on the host's variables, which may name another Python. Its image is read-only, so make is not used.
ENV PRL_PYTHON=/opt/prl/.venv/bin/python
WORKDIR /work
ENTRYPOINT ["/opt/prl/build-portable/prl"]
CMD ["reproduce", "--profile", "quick"]
