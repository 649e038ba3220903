using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;

namespace ShardedKv.Core.Values;

/// <param name="Member">The field or method that it names, if any.</param>
/// <param name="Argument">The argument that it names, if any. In an instance method, 0 is <c>this</c>.</param>
internal readonly record struct Instruction(OpCode Code, MemberInfo? Member, int? Argument);

/// <summary>Reads the compiled code of a method.</summary>
/// <remarks>Declarations do not say whether a private field is a cache or data, or whether a constructor changes its
/// arguments. A guess from names would either lose data or refuse types that work.</remarks>
internal static class MethodCode
{
    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    /// <returns>Its instructions without those that do nothing. There are none if the method is abstract, or the
    /// program was compiled ahead of time.</returns>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimmed code is the code that runs.")]
    public static List<Instruction> Of(MethodBase? method)
    {
        List<Instruction> instructions = [];
        var hasCode = System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported;
        ReadOnlySpan<byte> rest = hasCode ? method?.GetMethodBody()?.GetILAsByteArray() : null;
        while (!rest.IsEmpty)
        {
            var code = Codes[rest[0] == OpCodes.Prefix1.Value ? BinaryPrimitives.ReadInt16BigEndian(rest) : rest[0]];
            var operand = rest[code.Size..];
            var member = code.OperandType is OperandType.InlineField or OperandType.InlineMethod
                ? method!.Module.ResolveMember(
                    BinaryPrimitives.ReadInt32LittleEndian(operand),
                    method.DeclaringType!.GenericTypeArguments,
                    method.IsGenericMethod ? method.GetGenericArguments() : null)
                : null;
            if (code != OpCodes.Nop)
            {
                instructions.Add(new(code, member, ArgumentOf(code, operand)));
            }

            rest = operand[LengthOf(code.OperandType, operand)..];
        }

        return instructions;
    }

    private static int? ArgumentOf(OpCode code, ReadOnlySpan<byte> operand) => code.Name switch
    {
        "ldarg.0" or "ldarg.1" or "ldarg.2" or "ldarg.3" => code.Value - OpCodes.Ldarg_0.Value,
        "ldarg.s" or "ldarga.s" or "starg.s" => operand[0],
        "ldarg" or "ldarga" or "starg" => BinaryPrimitives.ReadUInt16LittleEndian(operand),
        _ => null,
    };

    private static int LengthOf(OperandType type, ReadOnlySpan<byte> operand) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => 4,
    };
}
