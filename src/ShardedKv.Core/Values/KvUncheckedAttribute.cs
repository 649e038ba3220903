namespace ShardedKv;

/// <summary>
/// Lets a value, an event, a snapshot or a reminder's message be stored although it would not read back as it was
/// written. On a member, the store ignores that member when it compares. On a type, it ignores the whole object.
/// </summary>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Property | AttributeTargets.Field)]
public sealed class KvUncheckedAttribute : Attribute;
