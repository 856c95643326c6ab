# refused: storage.repair and storage.controlPlane.move exclude each other.
storage:
  repair: true
  controlPlane: {enabled: true, move: true}
