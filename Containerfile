# An image with the binary, root certificates for HTTPS, and nothing else (docs/containers.md).
ARG GO_IMAGE=docker.io/library/golang:1.27
FROM $GO_IMAGE AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY api api
COPY cmd cmd
COPY docs docs
COPY internal internal
ARG VERSION
RUN CGO_ENABLED=0 go build -trimpath -tags timetzdata \
      -ldflags "-s -X testudo/internal/platform/buildinfo.release=$VERSION" \
      -o /image/usr/bin/testudo ./cmd/testudo \
 && install -d /image/etc /image/var \
 && install -D -m 644 /etc/ssl/certs/ca-certificates.crt /image/etc/ssl/certs/ca-certificates.crt \
 && install -d -m 1777 /image/tmp \
 && echo 'wazuh:x:10001:10001::/var/ossec:/sbin/nologin' >/image/etc/passwd \
 && echo 'wazuh:x:10001:' >/image/etc/group \
 && install -d -m 750 /volume/ossec

FROM scratch
COPY --from=build /image/ /
COPY --from=build --chown=10001:10001 /volume/ /var/
USER 10001:10001
ENV PATH=/usr/bin
VOLUME /var/ossec
EXPOSE 1514 1515 1516 55000
ENTRYPOINT ["testudo"]
CMD ["node"]
