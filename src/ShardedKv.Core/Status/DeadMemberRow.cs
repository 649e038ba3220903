namespace ShardedKv.Actors.Status;

/// <summary>A member of Akka.Cluster that the store has declared dead.</summary>
/// <param name="Address">The address of its actor system. A process that was restarted there is a new member.</param>
/// <param name="At">The time of the verdict, by the clock of the meta group's leader.</param>
/// <param name="Reason">Why it was declared dead, as a clause for people.</param>
public sealed record DeadMemberRow(string Address, DateTimeOffset At, string Reason);
