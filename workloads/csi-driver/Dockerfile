# The CSI driver and its keeper. hack/images builds it from this declaration, with the programs that
# the first label names: from the building machine, or for a registry from the packages of the second.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 9090
LABEL io.rawstor.programs="blkid mkfs.ext4 e2fsck resize2fs mkfs.xfs xfs_growfs"
LABEL io.rawstor.packages="e2fsprogs util-linux xfsprogs"
ENTRYPOINT ["/node", "/app/main.mjs"]
