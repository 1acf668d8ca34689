"""Resolves HOSTNAME.SERVICE.NAMESPACE from EndpointSlices, which is all that a group needs of cluster DNS."""

import socket
import struct
from socketserver import DatagramRequestHandler, ThreadingUDPServer

from harness.kube import Kube
from harness.namespace import GATEWAY

KUBELET_SETTINGS = {"clusterDNS": [GATEWAY], "clusterDomain": "cluster.local"}
_HEADER_BYTES = 12
_FOUND, _NO_SUCH_NAME = 0x8580, 0x8583
_TYPE_A = b"\0\1"
_A_RECORD_OF_THE_QUESTION = struct.pack("!HHHIH", 0xC000 + _HEADER_BYTES, 1, 1, 0, 4)


class Server(ThreadingUDPServer):
    def __init__(self, api: Kube) -> None:
        super().__init__((GATEWAY, 53), _Query)
        self._api = api

    def addresses(self, labels: list[str]) -> list[str]:
        if labels[3:] != ["svc", "cluster", "local"]:
            return []
        host, service, namespace = labels[:3]
        path = f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
        slices = self._api.call("GET", path, query={"labelSelector": f"kubernetes.io/service-name={service}"})
        endpoints = [endpoint for one in slices["items"] for endpoint in one.get("endpoints") or []]
        return [one["addresses"][0] for one in endpoints if one.get("hostname") == host and one["conditions"]["ready"]]


class _Query(DatagramRequestHandler):
    server: Server

    def handle(self) -> None:
        self.rfile.seek(_HEADER_BYTES)
        labels = []
        while size := self.rfile.read(1)[0]:
            labels.append(self.rfile.read(size).decode())
        addresses = self.server.addresses(labels)
        answers = addresses if self.rfile.read(4).startswith(_TYPE_A) else []
        header = struct.pack("!2s5H", self.packet, _FOUND if addresses else _NO_SUCH_NAME, 1, len(answers), 0, 0)
        self.wfile.write(header + self.packet[_HEADER_BYTES : self.rfile.tell()])
        for address in answers:
            self.wfile.write(_A_RECORD_OF_THE_QUESTION + socket.inet_aton(address))
