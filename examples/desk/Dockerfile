# The desk's programs, on top of the image that packaging/Containerfile makes. The configuration and the keys are
# mounted when a container starts.
ARG BASE=bowline
FROM ${BASE}
WORKDIR /desk
COPY programs.py ./
ENTRYPOINT ["python3", "programs.py", "containers.toml"]
