package wal

import (
	"errors"
	"os"
)

// No server runs on Windows, which cannot sync a folder.

func lockFile(*os.File) error { return errors.ErrUnsupported }

func unlockFile(*os.File) error { return errors.ErrUnsupported }

func syncFolder(*os.File) error { return errors.ErrUnsupported }
