package pages

// ChangeForms returns "PAGE DO" for each form that makes a change.
func ChangeForms() (forms []string) {
	load()
	for _, one := range known {
		for name, does := range one.does {
			if does.change != nil {
				forms = append(forms, one.name+" "+name)
			}
		}
	}
	return forms
}
