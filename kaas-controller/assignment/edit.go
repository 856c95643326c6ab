package assignment

// Edit returns the next generation with the changes of edit, or a itself if edit changes nothing.
// edit must not keep the draft.
func (a *Assignment) Edit(edit func(*Draft)) *Assignment {
	d := a.draft()
	edit(d)
	return d.Result()
}
