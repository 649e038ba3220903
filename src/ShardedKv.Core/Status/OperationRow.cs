namespace ShardedKv.Actors.Status;

/// <summary>An administrative operation that has not finished. Its texts are for people, and may change.</summary>
/// <param name="Id">The operation's id, as 32 hexadecimal digits.</param>
/// <param name="Description">What it does, such as <c>drain n4</c>.</param>
/// <param name="WaitingFor">What it waits for, such as <c>a leader of g2</c>.</param>
public sealed record OperationRow(string Id, string Description, string WaitingFor);
