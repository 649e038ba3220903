namespace ShardedKv.Storage.Logs.Format;

/// <summary>The type of a record in a segment. The numbers are stored, so they must not change.</summary>
internal enum RecordKind : byte
{
    /// <summary>
    /// Assigns a number to a persistence id, which is the payload in UTF-8. The number is valid only in this segment,
    /// so reading a segment never depends on another.
    /// </summary>
    Define = 1,

    /// <summary>An event, whose sequence number is greater than all earlier ones of its persistence id.</summary>
    Event = 2,

    /// <summary>A copy of a live event, which the cleaner wrote so that an older segment can be deleted.</summary>
    Copy = 3,

    /// <summary>
    /// Deletes the events up to the record's sequence number. The payload is the highest sequence number that the
    /// persistence id has ever used.
    /// </summary>
    State = 4,
}
