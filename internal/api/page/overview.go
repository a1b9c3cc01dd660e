package page

func (h *Handler) overview(*request) (content, error) {
	return content{template: "overview", title: "Overview"}, nil
}
