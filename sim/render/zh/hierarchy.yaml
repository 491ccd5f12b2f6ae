# Why MixedHistory.CheckModels could not decide a model.
hierarchy.only-transactions: "历史中只有事务，它们按隔离级别检查。"
hierarchy.no-times: "历史中没有时间，而最终一致取决于时间。"
hierarchy.no-transactions: "历史中没有列表事务。"
hierarchy.no-dependencies: "没有任何事务观察到别的事务。"
hierarchy.not-exercised: "没有任何操作可能违反该模型。"
hierarchy.malformed: "无法检查该历史：{{.Error}}。"
