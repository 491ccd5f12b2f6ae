# Package scenarios/course/coursebuild: what the check of a course has found.
course.checked.no-claim: "这个问题没有“answer:”一行，所以没有要检查的断言。"
course.unused-translation: "译文里的键“{{.Key}}”不是这一课的文字。请原样复制英文原文。"
course.in-run: "在运行 {{.Run}} 中：{{.Problem}}"
course.checked.lesson: "{{.Stops}} 个停顿点中有 {{.Claims}} 个与事件或状态相关联，运行证实了它们"
course.checked.challenge: "标准步数 {{.Par}} 就是最短解的长度{{if .Variants}}，各个变体的标准步数也正确{{end}}"
