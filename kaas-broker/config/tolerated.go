package config

func formerlyUnchecked(string) bool { return false }

func (s *settings) tolerate(key string, err error, _ string) { s.reject(s.origin(key), err) }
