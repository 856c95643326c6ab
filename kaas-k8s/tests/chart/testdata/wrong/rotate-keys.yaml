# refused: storage.rotateKeys excludes a repair, a move and a restore.
storage: {rotateKeys: true, repair: true}
