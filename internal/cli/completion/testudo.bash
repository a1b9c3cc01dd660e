# Completion of testudo for bash. To use it: source <(testudo completion bash)
_testudo() {
	local word
	COMPREPLY=()
	while IFS=$'\t' read -r word _; do
		case $word in
		:files) compopt -o default ;;
		:directories) compopt -o dirnames ;;
		*) printf -v word %q "$word" && COMPREPLY+=("$word") ;;
		esac
	done < <("${COMP_WORDS[0]/#\~/$HOME}" complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _testudo testudo
