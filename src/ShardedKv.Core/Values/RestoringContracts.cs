using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv.Core.Values;

/// <summary>Has System.Text.Json read what it writes: members with a private setter or none, and classes without a
/// constructor that it would use. The names in the JSON stay the same, so values of earlier releases come back too.
/// </summary>
/// <param name="unchanged">The same options without these changes.</param>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = TypeState.TrimmedMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TypeState.TrimmedMembers)]
internal sealed class RestoringContracts(JsonSerializerOptions unchanged)
{
    private static readonly string[] KeepingQueries = ["To", "As", "Any", "Where", "Order", "Then"];

    public static bool Shows(JsonPropertyInfo property, StateField field) =>
        IsOf(property, field.Member) || IsOf(property, field.Field);

    public void Complete(JsonTypeInfo info)
    {
        if (info.Kind != JsonTypeInfoKind.Object || info.Type.IsAbstract || TypeState.IsOfDotNet(info.Type)
            || Nullable.GetUnderlyingType(info.Type) is not null)
        {
            return;
        }

        if (!Constructors.CanCreate(info) && Constructors.FactoryOf(info.Type) is { } factory)
        {
            info.CreateObject = factory;
        }

        for (var place = 0; place < info.Properties.Count; place++)
        {
            if (info.Properties[place] is { Get: not null, Set: null, IsExtensionData: false } property
                && (property.AssociatedParameter is null || info.CreateObject is not null))
            {
                info.Properties[place] = WithSetter(info, property);
            }
        }
    }

    private static bool IsOf(JsonPropertyInfo property, MemberInfo member) =>
        (property.AttributeProvider as MemberInfo)?.HasSameMetadataDefinitionAs(member) == true;

    /// <summary>A set or a dictionary that the class creates itself keeps its comparer, which JSON does not have.
    /// </summary>
    private static Action<object, object?> KeepingComparer(StateField? state, Action<object, object?> set) =>
        state is not { IsCollection: true } || !TypeState.IsOfDotNet(state.Field.FieldType) ? set : (owner, value) =>
        {
            var first = value is null ? null : state.Field.GetValue(owner);
            var comparer = first?.GetType().GetProperty("Comparer");
            var isOther = comparer is not null && first!.GetType() == value!.GetType()
                && !Equals(comparer.GetValue(first), comparer.GetValue(value));
            set(owner, isOther ? Activator.CreateInstance(first!.GetType(), value, comparer!.GetValue(first)) : value);
        };

    /// <summary>A setter that only checks its value is passed by, because old data need not pass today's checks.
    /// </summary>
    private static bool NeedsSetter(MethodInfo setter, StateField? state) => state is not { IsDirect: true }
        || MethodCode.Of(setter).Exists(step => step.Code == OpCodes.Stfld && step.Member != state.Field);

    /// <summary>Whether a getter shows only the elements of its field. It may copy, wrap, filter or sort them.
    /// </summary>
    private static bool KeepsElements(StateField state) => MethodCode.Of(state.Property?.GetMethod).TrueForAll(
        step => step.Member is not { DeclaringType: { } owner } member || member == state.Field
            || (owner == typeof(Enumerable)
                ? KeepingQueries.Any(start => member.Name.StartsWith(start, StringComparison.Ordinal))
                : !owner.IsAssignableFrom(state.Field.DeclaringType) && member.Name is not ("Add" or "Insert")));

    private JsonPropertyInfo WithSetter(JsonTypeInfo info, JsonPropertyInfo property)
    {
        var state = Array.Find(TypeState.Of(info.Type), one => Shows(property, one));
        var setter = (property.AttributeProvider as PropertyInfo)?.SetMethod;
        var isView = setter is null && state is { IsCollection: true } && KeepsElements(state);
        property = isView && CanReplace(property, state!) ? AsField(info, property, state!.Field) : property;
        if (property.CustomConverter is null && !CanRead(property.PropertyType, []))
        {
            // With a setter, the rest of a stored value could not be read any more.
            return property;
        }

        if (setter is not null && NeedsSetter(setter, state))
        {
            var invoker = MethodInvoker.Create(setter);
            property.Set = KeepingComparer(state, (owner, value) =>
            {
                // A member that was never set has not passed its setter before, which may refuse null.
                if (value is not null || property.Get!(owner) is not null)
                {
                    invoker.Invoke(owner, value);
                }
            });
        }
        else if (state is { Field: var field } && (state.IsDirect || isView)
            && property.PropertyType.IsAssignableFrom(field.FieldType)
            && !info.Properties.Any(other => other.Set is not null && IsOf(other, field))
            && (setter is not null || !Constructors.Computes(info, state)))
        {
            // Behind an interface, the field may need another class than the one that was read.
            property.Set = KeepingComparer(state, (owner, value) =>
            {
                var isLock = field.FieldType == typeof(object) && field.GetValue(owner)?.GetType() == typeof(object);
                if (!isLock && (value is null ? state.IsDirect : field.FieldType.IsInstanceOfType(value)))
                {
                    field.SetValue(owner, value);
                }
            });
        }

        return property;
    }

    /// <summary>The class's own collection takes the place of a view of it, which may be a copy, or of a type that
    /// cannot be created.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The options have the field's type.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The options have the field's type.")]
    private static JsonPropertyInfo AsField(JsonTypeInfo info, JsonPropertyInfo view, FieldInfo field)
    {
        var property = info.CreateJsonPropertyInfo(field.FieldType, view.Name);
        (property.AttributeProvider, property.Order) = (view.AttributeProvider, view.Order);
        (property.Get, property.ShouldSerialize) = (field.GetValue, view.ShouldSerialize);
        return property;
    }

    private bool CanReplace(JsonPropertyInfo view, StateField state) =>
        view.CustomConverter is null && (!state.IsDirect || view.PropertyType != state.Field.FieldType)
        && unchanged.TryGetTypeInfo(view.PropertyType, out var shown)
        && shown.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary
        && unchanged.TryGetTypeInfo(state.Field.FieldType, out var held)
        && (held.Kind, held.KeyType, held.ElementType) == (shown.Kind, shown.KeyType, shown.ElementType)
        && CanRead(held.Type, []);

    private bool CanRead(Type type, HashSet<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return !seen.Add(type) || (unchanged.TryGetTypeInfo(type, out var info) && info.Kind switch
        {
            JsonTypeInfoKind.None => true,
            JsonTypeInfoKind.Object => CanReadObject(info, seen),
            JsonTypeInfoKind.Union => info.UnionCases.All(one => CanRead(one.CaseType, seen)),
            _ => CanReadEmpty(info) && CanRead(info.ElementType!, seen),
        });
    }

    private bool CanReadObject(JsonTypeInfo info, HashSet<Type> seen) =>
        info.Type.IsAbstract
            ? info.PolymorphismOptions is not null || Subclasses.DeclarerOf(info.Type, unchanged) is not null
            : (!TypeState.IsOfDotNet(info.Type) || info.Type.IsGenericType)
                && (Constructors.CanCreate(info) || Constructors.FactoryOf(info.Type) is not null)
                && info.Properties.All(property => property is { Set: null, AssociatedParameter: null }
                    || property.CustomConverter is not null || CanRead(property.PropertyType, seen));

    /// <summary>Only an attempt tells which collections System.Text.Json can create.</summary>
    private static bool CanReadEmpty(JsonTypeInfo info)
    {
        try
        {
            JsonSerializer.Deserialize(info.Kind == JsonTypeInfoKind.Dictionary ? "{}"u8 : "[]"u8, info);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }
}
