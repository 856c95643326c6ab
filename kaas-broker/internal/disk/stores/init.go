package stores

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// InitName is the empty file with which Init marks a directory as new. The first broker creates the
// cluster, so that its id follows the brokers' settings.
const InitName = ".kaas-init"

// Init marks the configured directories that no broker has used as new, and returns their paths. It
// creates those that are missing. It changes nothing if one of them lacks a mount of o.Mounts.
//
// Each mark is one exclusive creation of a file that nobody removes, so Init can be repeated, also
// beside running brokers.
func Init(o Options) ([]string, error) {
	marked, err := o.findUnused()
	for _, path := range marked {
		if err == nil {
			err = o.mark(path)
		}
	}
	if err != nil {
		return nil, explainAccess(err, o.Config)
	}
	return marked, nil
}

func (o Options) findUnused() (paths []string, _ error) {
	c := o.Config
	all := c.AllVolumes()
	if isSeparate(c) {
		all = append(all, config.Volume{Path: c.ClusterDir})
	}
	for _, v := range all {
		d, err := o.OpenFS.examine("directory", v.Path)
		if err != nil {
			return nil, err
		}
		if d.isUsed() {
			continue
		}
		if err := o.RefuseUnmounted(v.Path); err != nil {
			return nil, err
		}
		if name := kafkaEntry(d.entries); name != "" {
			return nil, fmt.Errorf("%s: %w", v.Path, kafkaDataError(name))
		}
		paths = append(paths, v.Path)
	}
	return paths, nil
}

// RefuseUnmounted refuses a directory below a mount point of o.Mounts on which nothing is mounted.
func (o Options) RefuseUnmounted(path string) error {
	missing, err := o.Mounts.Missing(path)
	if err != nil || missing == "" {
		return err
	}
	return fmt.Errorf("%s: %w: %s. Mount it, or remove that entry", path, ErrNotMounted, missing)
}

func (o Options) mark(path string) error {
	root, err := o.OpenBare(config.Volume{Path: path}, true)
	if err != nil {
		return err
	}
	defer root.Close()
	file, err := root.Create(InitName)
	if err == nil {
		err = errors.Join(file.Sync(), file.Close())
	}
	if err == nil || errors.Is(err, fs.ErrExist) {
		err = root.Sync()
	}
	if err != nil {
		return fmt.Errorf("mark %s: %w", path, err)
	}
	return nil
}
