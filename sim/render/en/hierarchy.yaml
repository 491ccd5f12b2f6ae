# Why MixedHistory.CheckModels could not decide a model.
hierarchy.only-transactions: "The history has only transactions, which are checked against isolation levels."
hierarchy.no-times: "The history has no times, which eventual consistency needs."
hierarchy.no-transactions: "The history has no list transactions."
hierarchy.no-dependencies: "No transaction observed another one."
hierarchy.not-exercised: "No operation could have violated this model."
hierarchy.malformed: "The history cannot be checked: {{.Error}}."
