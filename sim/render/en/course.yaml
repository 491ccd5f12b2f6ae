# Package scenarios/course/coursebuild: what the check of a course has found.
course.checked.no-claim: "The question has no line \"answer:\", so there was no claim to check."
course.unused-translation: "The translation has the key \"{{.Key}}\", which is no text of the lesson. Copy the English text exactly."
course.in-run: "in the run {{.Run}}: {{.Problem}}"
course.checked.lesson: "{{.Claims}} of its {{.Stops}} stops are tied to events or states, and the run bears them out"
course.checked.challenge: "par {{.Par}} is the length of a shortest solution{{if .Variants}}, and the variants have the right par too{{end}}"
